// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.rollup;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.math.BigDecimal;
import java.util.Objects;

/** An entity's contribution to a {@link Rollup} as of an event. */
public sealed interface Contribution {

    /**
     * The entity belongs to exactly this group.
     *
     * @param group the group's name, 1 to 512 characters; names are scoped to the tenant
     * @param amount the entity's part of the group's sum; at most 100 digits on each side of the decimal point
     */
    record Member(String group, BigDecimal amount) implements Contribution {

        private static final int MAX_GROUP_LENGTH = 512;
        private static final int MAX_DIGITS = 100;

        /**
         * Validates the group and the amount.
         *
         * @throws IllegalArgumentException if the group is empty, too long or contains a character that PostgreSQL
         *     cannot store, or if the amount has too many digits
         */
        public Member {
            if (group.isEmpty()
                    || group.length() > MAX_GROUP_LENGTH
                    || group.indexOf(0) >= 0
                    || !UTF_8.newEncoder().canEncode(group)) {
                throw new IllegalArgumentException("invalid group of " + group.length() + " characters: use 1 to "
                        + MAX_GROUP_LENGTH + ", and neither the NUL character nor half of a surrogate pair");
            }
            if (amount.scale() > MAX_DIGITS || (long) amount.precision() - amount.scale() > MAX_DIGITS) {
                throw new IllegalArgumentException(
                        "invalid amount of " + amount.precision() + " digits, " + amount.scale()
                                + " of them after the decimal point: use at most " + MAX_DIGITS + " on either side");
            }
        }
    }

    /** The entity belongs to no group. Every tombstone has this contribution implicitly. */
    record Nothing() implements Contribution {
        private static final Nothing INSTANCE = new Nothing();
    }

    /** The event does not affect the rollup, and the entity's previous contribution remains. */
    record Unchanged() implements Contribution {
        private static final Unchanged INSTANCE = new Unchanged();
    }

    /**
     * Puts the entity into a group, to be counted.
     *
     * @param group the group's name
     * @return the contribution, of amount zero
     * @throws IllegalArgumentException as {@link Member} does
     */
    static Contribution to(String group) {
        return to(group, BigDecimal.ZERO);
    }

    /**
     * Puts the entity into a group, with an amount.
     *
     * @param group the group's name
     * @param amount the entity's current amount, not the change
     * @return the contribution
     * @throws IllegalArgumentException as {@link Member} does
     */
    static Contribution to(String group, long amount) {
        return to(group, BigDecimal.valueOf(amount));
    }

    /**
     * Puts the entity into a group, with an amount.
     *
     * @param group the group's name
     * @param amount the entity's current amount, not the change
     * @return the contribution
     * @throws IllegalArgumentException as {@link Member} does
     */
    static Contribution to(String group, BigDecimal amount) {
        return new Member(Objects.requireNonNull(group, "group"), Objects.requireNonNull(amount, "amount"));
    }

    /**
     * Removes the entity from its group, if it has one.
     *
     * @return the contribution
     */
    static Contribution nothing() {
        return Nothing.INSTANCE;
    }

    /**
     * Keeps the entity's previous contribution.
     *
     * @return the contribution
     */
    static Contribution unchanged() {
        return Unchanged.INSTANCE;
    }
}
