// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.call;

import dev.fanout.HandlerTimeoutException;
import dev.fanout.Outcome;
import java.lang.ScopedValue.CallableOp;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Tells a handler's own failures from those that precede its method, such as a payload that cannot be decoded.
 *
 * <p>The code that prepares a call adds a suppressed exception to its failure. The failure keeps its class and its causes, so
 * {@code noRetryOn} and the stored text see no difference. An exception that disables suppression counts as the handler's own.
 */
public final class HandlerEntry {

    private static final class NotEntered extends Exception {
        private static final long serialVersionUID = 1L;

        NotEntered() {
            super("the call failed before the handler's method was entered", null, false, false);
        }
    }

    private HandlerEntry() {}

    /** Runs code that prepares a call, and marks what it throws. */
    public static <R, X extends Exception> R before(CallableOp<R, X> code) throws X {
        try {
            return code.call();
        } catch (Throwable failure) {
            mark(failure);
            throw failure;
        }
    }

    /** Records that a failure has preceded the handler's method. */
    public static void mark(Throwable failure) {
        if (!isMarked(failure)) {
            failure.addSuppressed(new NotEntered());
        }
    }

    /** Returns whether a failed call had reached the handler's method. Only a timeout wraps a failure without that method. */
    public static boolean wasEntered(Outcome failure) {
        return !(failure instanceof Outcome.Failed failed
                && isMarked(failed.cause() instanceof HandlerTimeoutException late ? late.getCause() : failed.cause()));
    }

    private static boolean isMarked(@Nullable Throwable failure) {
        return failure != null && Arrays.stream(failure.getSuppressed()).anyMatch(NotEntered.class::isInstance);
    }
}
