// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spi.internal;

import java.util.Arrays;

/**
 * A thread that knows whether application code has noticed fanout's interrupt. Such code may return normally with half of
 * its work done, so fanout MUST NOT acknowledge it. Code that was blocked in a socket read or a statement notices nothing,
 * and its result stands.
 *
 * <p>Code has noticed the interrupt if it has cleared the flag, set it again or read it, or if the interrupt has closed
 * its channel. That includes code that finished its work all the same, as after {@code CompletableFuture.join}. Its call
 * is repeated.
 */
public final class CallThread extends Thread {

    private enum Interrupt {
        NONE,
        SENT,
        NOTICED
    }

    private volatile Interrupt interrupt = Interrupt.NONE;

    /** Creates a thread, which the caller starts. */
    public CallThread(Runnable task, String name) {
        super(task, name);
    }

    /** Interrupts the call that a thread runs. */
    public static void interruptCall(Thread thread) {
        if (thread instanceof CallThread own) {
            own.send();
        } else {
            thread.interrupt();
        }
    }

    /** Returns whether the current thread's call has noticed an interrupt so far. False on another kind of thread. */
    public static boolean hasNoticed() {
        return currentThread() instanceof CallThread own && own.noticed();
    }

    /**
     * Ends the current thread's call, and clears the flag.
     *
     * @param wasInterrupted whether the caller has interrupted the call; the result on another kind of thread
     * @return whether the call may have given up at an interrupt
     */
    public static boolean endCall(boolean wasInterrupted) {
        boolean gaveUp = wasInterrupted;
        if (currentThread() instanceof CallThread own) {
            gaveUp = own.noticed();
            own.interrupt = Interrupt.NONE;
        }
        Thread.interrupted();
        return gaveUp;
    }

    private void send() {
        // A second interrupt would hide that the flag was cleared.
        interrupt = interrupt == Interrupt.NONE && !isInChannel() ? Interrupt.SENT : Interrupt.NOTICED;
        super.interrupt();
    }

    /** An interrupt ends a blocking read or write of a channel with an {@code IOException}, and leaves the flag set. */
    private boolean isInChannel() {
        return Arrays.stream(getStackTrace())
                .map(StackTraceElement::getClassName)
                .anyMatch(name -> name.startsWith("sun.nio.ch.") && name.endsWith("ChannelImpl"));
    }

    private boolean noticed() {
        return interrupt == Interrupt.NOTICED || (interrupt == Interrupt.SENT && !super.isInterrupted());
    }

    @Override
    public void interrupt() {
        if (interrupt == Interrupt.SENT) {
            interrupt = Interrupt.NOTICED;
        }
        super.interrupt();
    }

    @Override
    public boolean isInterrupted() {
        boolean isSet = super.isInterrupted();
        if (isSet && interrupt == Interrupt.SENT && equals(currentThread())) {
            interrupt = Interrupt.NOTICED;
        }
        return isSet;
    }
}
