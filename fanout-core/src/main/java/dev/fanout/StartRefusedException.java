// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when the engine cannot use the given declarations with this database. Causes include settings that differ from
 * the stored ones, an exceeded limit, a database that is too old or is a standby, and missing privileges. Retrying does
 * not help. The message gives the rule, the values and the remedy.
 */
public final class StartRefusedException extends FanoutException {

    private static final long serialVersionUID = 1L;

    /** The part of the message that says what to do. */
    private final @Nullable String remedy;

    /**
     * Creates the exception.
     *
     * @param message the rule, the values and the remedy
     */
    public StartRefusedException(String message) {
        super(message);
        this.remedy = null;
    }

    /**
     * Creates the exception.
     *
     * @param message the rule, the values and the remedy
     * @param cause the cause, or null
     */
    public StartRefusedException(String message, @Nullable Throwable cause) {
        this(message, null, cause);
    }

    /**
     * Creates the exception.
     *
     * @param message the rule, the values and the remedy
     * @param remedy the part of the message that says what to do, or null
     * @param cause the cause, or null
     * @since 0.15.0
     */
    public StartRefusedException(String message, @Nullable String remedy, @Nullable Throwable cause) {
        super(message, cause);
        this.remedy = remedy == null ? null : oneLine(remedy);
    }

    /**
     * As {@link #of(String, String, Throwable)}, without a cause.
     *
     * @param problem the rule and the values
     * @param remedy what to do
     * @return the exception
     * @since 0.15.0
     */
    public static StartRefusedException of(String problem, String remedy) {
        return of(problem, remedy, null);
    }

    /**
     * Creates a refusal whose message ends with its remedy.
     *
     * @param problem the rule and the values; a semicolon follows, unless it ends with a full stop or a colon
     * @param remedy what to do
     * @param cause the cause, or null
     * @return the exception
     * @since 0.15.0
     */
    public static StartRefusedException of(String problem, String remedy, @Nullable Throwable cause) {
        String separator = problem.endsWith(".") || problem.endsWith(":") ? " " : "; ";
        return new StartRefusedException(problem + separator + remedy, remedy, cause);
    }

    /**
     * Returns what to do, which Spring Boot prints as the "Action" of a failed start.
     *
     * @return a part of the message; empty if the refusal does not set it apart
     * @since 0.15.0
     */
    public Optional<String> remedy() {
        return Optional.ofNullable(remedy);
    }
}
