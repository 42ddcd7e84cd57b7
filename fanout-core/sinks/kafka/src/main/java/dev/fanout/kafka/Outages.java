// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import dev.fanout.OutageException;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Recognises failures that point to the store and not to the event, by the rules that the engine documents. */
final class Outages {

    /** A cause chain may be cyclic. */
    private static final int MAX_CAUSES = 100;

    private static final Pattern CLASS_NAME = Pattern.compile("Connect|Socket|Timeout|TimedOut|Unavailable|Unreachable"
            + "|UnknownHost|ClosedChannel|EOF|SSL|SQLTransient|SQLRecoverable|ResourceFailure");

    /** Connection exceptions, insufficient resources, and a server that is shutting down or starting. */
    private static final Pattern SQL_STATE = Pattern.compile("08|53|57P");

    private Outages() {}

    static boolean isOutage(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(MAX_CAUSES)
                .anyMatch(Outages::isSign);
    }

    private static boolean isSign(Throwable cause) {
        if (cause instanceof SQLException sql
                && SQL_STATE.matcher(String.valueOf(sql.getSQLState())).lookingAt()) {
            return true;
        }
        // Not every subclass of IOException: JSON parsers extend it for malformed input.
        return cause instanceof OutageException
                || cause.getClass() == IOException.class
                || Stream.<Class<?>>iterate(cause.getClass(), Objects::nonNull, Class::getSuperclass)
                        .anyMatch(
                                type -> CLASS_NAME.matcher(type.getSimpleName()).find());
    }
}
