// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.util.Objects;

/**
 * Thrown when an entity does not have the version that an append expects. Nothing in the append's batch was written.
 *
 * <p>With plain JDBC, roll the transaction back, because its earlier statements may be based on the stale version. Then
 * read the entity again and retry.
 */
public final class VersionConflictException extends FanoutException {

    private static final long serialVersionUID = 1L;

    private final transient EntityRef entity;
    private final long expected;
    private final long actual;

    /**
     * Creates the exception.
     *
     * @param entity the entity in conflict
     * @param expected the version that the append specified
     * @param actual the version that the entity has, 0 if it does not exist
     * @param what the kind of version: {@code version} or {@code source version}
     */
    public VersionConflictException(EntityRef entity, long expected, long actual, String what) {
        super("conflict on " + entity + ": " + describe(expected, actual, what));
        this.entity = Objects.requireNonNull(entity, "entity");
        this.expected = expected;
        this.actual = actual;
    }

    private static String describe(long expected, long actual, String what) {
        String retry = "; nothing was appended. Roll back, read the entity again and retry";
        if (!"source version".equals(what)) {
            return "expected " + what + " " + expected + ", actual " + what + " " + actual + retry;
        }
        if (expected != actual) {
            return "source version " + expected + " is older than the stored source version " + actual + retry;
        }
        return "source version " + expected + " was already appended, and each append must raise it; nothing was"
                + " appended. If another transaction changed the row, roll back and retry. JPA does not raise @Version"
                + " before a flush, on an update that changes nothing, on a delete or between two appends: there,"
                + " omit sourceVersion, and flush and lock the row before the append (in Spring Boot,"
                + " EventAppender.appendFor does both)";
    }

    /**
     * Returns the entity in conflict.
     *
     * @return the entity; null only after the exception was serialized
     */
    public EntityRef entity() {
        return entity;
    }

    /** {@return the append's expected version or source version} */
    public long expected() {
        return expected;
    }

    /** {@return the entity's actual version, or 0 if it does not exist} */
    public long actual() {
        return actual;
    }
}
