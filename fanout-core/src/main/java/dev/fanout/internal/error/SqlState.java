// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.error;

import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What an SQLState points to. All modules classify failures by this table, in which the first match applies. */
public enum SqlState {
    /** A lost connection, a lack of resources, a server that stops or starts, or a session that a timeout has ended. */
    UNAVAILABLE("(08|53|57P).*|25P03|25P04"),
    /** A write in a read-only transaction, as on a former primary after a failover. */
    READ_ONLY("25006"),
    /** A serialization failure, a deadlock or a lock timeout. */
    CONFLICT("40001|40P01|55P03"),
    /** A statement that was cancelled, as by {@code statement_timeout}. */
    CANCELED("57014"),
    /** Another rollback by the server, an object that is in use, an operator's intervention, or a system error. */
    SERVER("(40|55|57|58)..."),
    /** A statement that the transaction's state forbids, as after an earlier failure. */
    TRANSACTION("25..."),
    /** A refused login, a lost prepared statement, a syntax error, or a missing object or privilege. */
    SETUP("(26|28|3D|3F|42)..."),
    /** An unsupported feature, or a cached plan that is outdated. */
    UNSUPPORTED("0A..."),
    /** An invalid value or a violated constraint. */
    DATA("2[23]..."),
    OTHER("(?s).*");

    private final Pattern codes;

    SqlState(String codes) {
        this.codes = Pattern.compile(codes);
    }

    public static SqlState of(@Nullable String code) {
        return Stream.of(values())
                .filter(state -> state.codes.matcher(String.valueOf(code)).matches())
                .findFirst()
                .orElseThrow();
    }

    /**
     * Returns whether a code shows a lock timeout, the loss of an open connection, a shutdown, or a read-only server after a failover.
     * Unlike a statement timeout or a deadlock, these do not depend on what the transaction does.
     */
    public static boolean interruptsTransaction(@Nullable String code) {
        return String.valueOf(code).matches("55P03|08(?!001|004|P01)...|57P0[123]|25006");
    }

    /** Returns whether the failure usually ends by itself. */
    public boolean isTransient() {
        return this == UNAVAILABLE || this == READ_ONLY || this == CONFLICT || this == CANCELED;
    }

    /** Returns whether the failure points to the database or its schema, and not to one event. */
    public boolean isOfDatabase() {
        return isTransient() || this == SERVER || this == SETUP;
    }
}
