// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.sql;

/** A column with the name of its type and that type's {@code typcategory}. */
public record Column(String name, String type, String category) {

    /** Returns whether settings such as {@code IntervalStyle} can affect the text. Nodes and triggers fix those of dates. */
    public boolean textDependsOnSession() {
        return !"BDEISV".contains(category)
                && !type.matches("\"?(smallint|integer|bigint|numeric|uuid|jsonb?|text)\"?(\\[])?");
    }
}
