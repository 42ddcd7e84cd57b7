// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.io.IOException;
import java.util.List;

/**
 * Says whether an exception of a projection, filter or queue handler points to the event or to the target. The engine
 * and the Kafka runner both classify failures with {@link #of}. Later releases may add constants.
 */
public enum FailureKind {
    /** An {@link OutageException} that is not wrapped. The target accepts no event now. */
    OUTAGE,
    /** The cause chain contains a {@link CodecException}, so a retry cannot help. */
    UNDECODABLE,
    /**
     * The cause chain contains a network error, a timeout or a wrapped {@link OutageException}.
     *
     * <p>These count as a network error or timeout: an SQLState that starts with {@code 08}, {@code 53} or {@code 57P}, a
     * plain {@link IOException}, and a class or superclass whose name contains {@code Connect}, {@code Socket},
     * {@code Timeout}, {@code TimedOut}, {@code Unavailable}, {@code Unreachable}, {@code UnknownHost},
     * {@code ClosedChannel}, {@code EOF}, {@code SSL}, {@code SQLTransient}, {@code SQLRecoverable} or
     * {@code ResourceFailure}.
     */
    LIKELY_OUTAGE,
    /** Any other exception. Only the success of other events shows that the event is at fault. */
    UNSPECIFIC;

    /** Bounds the walk along a cause chain, which may be cyclic. */
    private static final int MAX_CAUSES = 100;

    /** Matched against the names of a class and its superclasses, because the core depends on no client library. */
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

    /**
     * Classifies an exception. Tolerates a cause chain that is cyclic or whose {@code getCause} throws.
     *
     * @param failure the exception
     * @return the first constant, in the order of declaration, that applies
     */
    public static FailureKind of(Throwable failure) {
        if (failure instanceof OutageException) {
            return OUTAGE;
        }
        FailureKind kind = UNSPECIFIC;
        try {
            Throwable cause = failure;
            for (int depth = 0; cause != null && depth < MAX_CAUSES; depth++, cause = cause.getCause()) {
                if (cause instanceof CodecException) {
                    return UNDECODABLE;
                }
                if (indicatesOutage(cause)) {
                    kind = LIKELY_OUTAGE;
                }
            }
            return kind;
        } catch (RuntimeException | StackOverflowError brokenGetCause) {
            return kind;
        }
    }

    private static boolean indicatesOutage(Throwable cause) {
        // Not every subclass of IOException: JSON parsers extend it for malformed input.
        if (cause instanceof OutageException || cause.getClass() == IOException.class) {
            return true;
        }
        for (Class<?> type = cause.getClass(); type != null; type = type.getSuperclass()) {
            if (NAME_PARTS.stream().anyMatch(type.getSimpleName()::contains)
                    || (type.getName().equals("java.sql.SQLException") && hasOutageSqlState(type, cause))) {
                return true;
            }
        }
        return false;
    }

    /** Uses reflection because the core does not depend on {@code java.sql}. */
    private static boolean hasOutageSqlState(Class<?> sqlException, Throwable cause) {
        try {
            return sqlException.getMethod("getSQLState").invoke(cause) instanceof String state
                    && SQL_STATE_PREFIXES.stream().anyMatch(state::startsWith);
        } catch (ReflectiveOperationException broken) {
            return false;
        }
    }
}
