// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import org.jspecify.annotations.Nullable;

/** The base class of fanout's exceptions. Messages state the cause and the remedy. */
public class FanoutException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param message what went wrong and what to do
     */
    public FanoutException(String message) {
        super(oneLine(message));
    }

    /**
     * Creates the exception.
     *
     * @param message what went wrong and what to do
     * @param cause the cause, or null
     */
    public FanoutException(String message, @Nullable Throwable cause) {
        super(oneLine(message), cause);
    }

    /**
     * Formats text the way fanout's exception messages and log lines show it. Control characters, line separators,
     * bidirectional controls and unpaired surrogates become Java escapes such as {@code \n}, so the text cannot start
     * or disguise a log line. A result over 4,000 characters loses its middle. An entity whose id the starter has
     * generated appears as {@code unordered event 0d6671bb}.
     *
     * @param text any text, or null
     * @return a single line of at most 4,000 characters
     */
    public static String oneLine(@Nullable String text) {
        return Texts.oneLine(Texts.withoutGeneratedIds(String.valueOf(text)), 4_000);
    }
}
