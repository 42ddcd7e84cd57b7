// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.rollup;

import org.jspecify.annotations.Nullable;

/**
 * What an entity adds to a rollup, and since which of its versions.
 *
 * @param version the version that said so; one that is not above it says nothing new
 * @param member the group and the amount; null for nothing
 */
public record Share(long version, Contribution.@Nullable Member member) {

    /** Of an entity that the rollup has not met. */
    static final Share NONE = new Share(0, null);

    @Nullable
    String group() {
        return member == null ? null : member.group();
    }

    /** In digits. */
    @Nullable
    String amount() {
        return member == null ? null : member.amount().toPlainString();
    }
}
