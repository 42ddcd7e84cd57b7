// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import dev.fanout.HandlerTimeoutException;
import dev.fanout.Outcome;
import dev.fanout.StoreUnavailableException;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** Recognises failures of user code that point to an unreachable or overloaded dependency and not to the event. */
public final class OutageExceptionClassifier {

    /** Bounds the walk along a cause chain, which may be cyclic. */
    private static final int MAX_CAUSES = 100;

    /**
     * Matched against the names of the exception's class and superclasses, because the core depends on no client library.
     * A plain {@link IOException} counts too, but not every subclass: JSON parsers extend it for malformed input.
     */
    private static final List<String> NAME_PARTS = List.of(
            "Connect",
            "Socket",
            "Timeout",
            "TimedOut",
            "Unavailable",
            "Unreachable",
            "UnknownHost",
            "ClosedChannel",
            "EOF",
            "SSL",
            "SQLTransient",
            "SQLRecoverable",
            "ResourceFailure");

    /** Connection exceptions, insufficient resources, and a server that is shutting down or starting. */
    private static final List<String> SQL_STATE_PREFIXES = List.of("08", "53", "57P");

    private OutageExceptionClassifier() {}

    /**
     * Returns whether an outcome is a failure with a network error or a timeout in its cause chain, including {@link
     * HandlerTimeoutException} and {@link StoreUnavailableException}.
     */
    public static boolean in(Outcome outcome) {
        try {
            return outcome instanceof Outcome.Failed failed
                    && Stream.iterate(failed.cause(), Objects::nonNull, Throwable::getCause)
                            .limit(MAX_CAUSES)
                            .anyMatch(cause -> isSign(cause.getClass()) || hasOutageSqlState(cause));
        } catch (RuntimeException | StackOverflowError brokenGetCause) {
            return false;
        }
    }

    /** Uses reflection because the core does not depend on {@code java.sql}. */
    private static boolean hasOutageSqlState(Throwable cause) {
        try {
            return cause.getClass().getMethod("getSQLState").invoke(cause) instanceof String state
                    && SQL_STATE_PREFIXES.stream().anyMatch(state::startsWith);
        } catch (ReflectiveOperationException notAnSqlException) {
            return false;
        }
    }

    private static boolean isSign(Class<?> type) {
        return type == IOException.class
                || Stream.<Class<?>>iterate(type, Objects::nonNull, Class::getSuperclass)
                        .map(Class::getSimpleName)
                        .anyMatch(name -> NAME_PARTS.stream().anyMatch(name::contains));
    }
}
