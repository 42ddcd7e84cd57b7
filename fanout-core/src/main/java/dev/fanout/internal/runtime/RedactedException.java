// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import java.util.function.UnaryOperator;

/** Stands for another exception in a log or a span. Its message begins with the class of that exception. */
public final class RedactedException extends Exception {

    private static final long serialVersionUID = 1L;

    /** Bounds the copy of an exception whose causes or suppressed exceptions form a cycle. */
    private static final int MAX_EXCEPTIONS = 50;

    private RedactedException(String text) {
        super(text);
    }

    /** Replaces an exception by a copy only where {@link Throwables#text} or the escaping changes it, or one that it refers to. */
    public static Throwable of(Throwable original, UnaryOperator<String> escape) {
        return new Copier(escape).safe(original, false);
    }

    private static final class Copier {

        private final UnaryOperator<String> escape;
        private int remaining = MAX_EXCEPTIONS;

        Copier(UnaryOperator<String> escape) {
            this.escape = escape;
        }

        /** Causes of a failed conversion show only their class: they quote the value that failed to convert. */
        @SuppressWarnings("ReferenceEquality") // the same instance means that nothing had to change
        Throwable safe(Throwable original, boolean classOnly) {
            String text = classOnly ? original.getClass().getName() : escape.apply(Throwables.text(original));
            RedactedException copy = new RedactedException(text);
            try {
                copy.setStackTrace(original.getStackTrace());
                if (--remaining <= 0) {
                    return copy;
                }
                boolean unchanged = text.equals(original.toString());
                Throwable cause = original.getCause();
                if (cause != null) {
                    copy.initCause(safe(cause, classOnly || Throwables.hasQuotingCauses(original)));
                    unchanged &= copy.getCause() == cause;
                }
                for (Throwable suppressed : original.getSuppressed()) {
                    Throwable safe = safe(suppressed, classOnly);
                    copy.addSuppressed(safe);
                    unchanged &= safe == suppressed;
                }
                return unchanged ? original : copy;
            } catch (RuntimeException | StackOverflowError broken) {
                return copy;
            }
        }
    }
}
