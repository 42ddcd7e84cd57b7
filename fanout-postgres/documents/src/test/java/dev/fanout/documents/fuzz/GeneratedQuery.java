// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.fuzz;

import java.util.List;

/**
 * A random document query.
 *
 * @param script creates the view {@link #VIEW} and the views that it reads
 * @param tables the tables of {@link Tables} that the query reads
 */
record GeneratedQuery(long seed, String script, List<String> tables) {

    static final String VIEW = "generated";

    List<String> idColumns() {
        return script.contains("id_prefix") ? List.of("id_prefix", "id") : List.of("id");
    }

    @Override
    public String toString() {
        return "seed " + seed + ": " + script;
    }
}
