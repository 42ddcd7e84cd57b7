// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spi.internal;

import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.regex.Pattern;

/**
 * A thread that knows whether application code has noticed fanout's interrupt. Such code may return normally with half of
 * its work done, so fanout MUST NOT acknowledge it. Code that was blocked in a socket read or a statement notices nothing,
 * and its result stands.
 *
 * <p>Code has noticed the interrupt if it has cleared the flag, set it again or read it, or if the interrupt has closed
 * its channel. That includes code that finished its work all the same, whose call is then repeated.
 */
public final class CallThread extends Thread {

    private enum Interrupt {
        NONE,
        SENT,
        NOTICED
    }

    /** Code that puts the flag aside and always finishes its work: class loading, locks, joins and logging. */
    private static final Pattern UNINTERRUPTIBLE = Pattern.compile(
            "java\\.lang\\.ClassLoader#|java\\.util\\.concurrent\\.(locks\\.|CompletableFuture#waitingGet)"
                    + "|ch\\.qos\\.logback\\.|org\\.apache\\.logging\\.");

    /** An interrupt ends a blocking read or write of a channel with an {@code IOException}, and leaves the flag set. */
    private static final Pattern CHANNEL = Pattern.compile("sun\\.nio\\.ch\\.\\w+ChannelImpl#");

    private static final Set<Class<?>> LOCKS =
            Set.of(ReentrantLock.class, ReentrantReadWriteLock.class, Semaphore.class);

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

    /** Returns whether a thread waits for a monitor, a lock or a semaphore, which another call may hold. */
    public static boolean waitsForLock(Thread thread) {
        Object blocker = LockSupport.getBlocker(thread);
        return thread.getState() == State.BLOCKED
                || (blocker != null && LOCKS.contains(blocker.getClass().getNestHost()));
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
        interrupt = interrupt == Interrupt.NONE && !isIn(CHANNEL) ? Interrupt.SENT : Interrupt.NOTICED;
        super.interrupt();
    }

    private boolean isIn(Pattern code) {
        return Arrays.stream(getStackTrace())
                .anyMatch(frame -> code.matcher(frame.getClassName() + "#" + frame.getMethodName())
                        .lookingAt());
    }

    private boolean noticed() {
        return interrupt == Interrupt.NOTICED || (interrupt == Interrupt.SENT && !super.isInterrupted());
    }

    @Override
    public void interrupt() {
        if (interrupt == Interrupt.SENT && !(equals(currentThread()) && isIn(UNINTERRUPTIBLE))) {
            interrupt = Interrupt.NOTICED;
        }
        super.interrupt();
    }

    @Override
    public boolean isInterrupted() {
        boolean isSet = super.isInterrupted();
        if (isSet && interrupt == Interrupt.SENT && equals(currentThread()) && !isIn(UNINTERRUPTIBLE)) {
            interrupt = Interrupt.NOTICED;
        }
        return isSet;
    }
}
