// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.internal;

import dev.fanout.postgres.internal.jdbc.CopyGuard;

/** Declares this JVM a test, in which fanout accepts a schema-only copy and does not report emptied tables as a loss. */
public final class TestProperty {

    private TestProperty() {}

    /** Keeps an existing value, so that a test can set {@code false} to see what production does. */
    public static void setIfAbsent() {
        System.getProperties().putIfAbsent(CopyGuard.TEST_PROPERTY, "true");
    }
}
