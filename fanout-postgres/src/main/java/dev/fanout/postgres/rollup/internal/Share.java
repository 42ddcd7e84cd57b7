// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.rollup.internal;

import dev.fanout.postgres.rollup.Contribution;
import org.jspecify.annotations.Nullable;

/**
 * An entity's contribution to a rollup, with the entity version that set it.
 *
 * @param version the entity's version; events at or below it are ignored
 * @param member the group and the amount, or null if the entity is in no group
 */
public record Share(long version, Contribution.@Nullable Member member) {

    /** The share of an entity that the rollup has not seen. */
    public static final Share NONE = new Share(0, null);

    @Nullable
    public String group() {
        return member == null ? null : member.group();
    }

    /** Returns the amount in plain decimal notation. */
    @Nullable
    public String amount() {
        return member == null ? null : member.amount().toPlainString();
    }
}
