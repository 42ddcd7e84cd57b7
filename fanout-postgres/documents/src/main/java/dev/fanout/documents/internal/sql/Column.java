// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.sql;

/** A column with the name of its type and that type's {@code typcategory}. */
public record Column(String name, String type, String category) {}
