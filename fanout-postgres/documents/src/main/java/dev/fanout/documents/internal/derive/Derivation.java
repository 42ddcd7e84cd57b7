// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.derive;

import java.util.List;

/** The ways from changed rows to documents. A table that the query uses twice can appear in both lists. */
public record Derivation(List<Lookup> lookups, List<UnboundUse> unbound) {}
