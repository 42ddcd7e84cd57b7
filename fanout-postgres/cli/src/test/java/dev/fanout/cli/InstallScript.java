// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.postgres.PostgresStore;

/** Cuts the install script after a migration's history row, which gives the SQL that earlier releases ran. */
final class InstallScript {

    private static final String SCRIPT = PostgresStore.script("fanout");

    private InstallScript() {}

    /** Returns the SQL that installs a version. */
    static String upTo(int version) {
        return SCRIPT.substring(0, end(version));
    }

    /** Returns the migrations that lead from one version to another, without any correction of the owners. */
    static String between(int from, int to) {
        return SCRIPT.substring(end(from), end(to));
    }

    private static int end(int version) {
        return SCRIPT.indexOf(';', SCRIPT.indexOf("'V" + version + "__")) + 1;
    }
}
