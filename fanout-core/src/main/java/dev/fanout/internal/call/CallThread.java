// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.call;

import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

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

    /** Code that always finishes its work, whatever the code that it calls does with the flag: class loading and logging. */
    private static final Pattern UNINTERRUPTIBLE =
            Pattern.compile("java\\.lang\\.ClassLoader#|ch\\.qos\\.logback\\.|org\\.apache\\.logging\\.");

    /** Where {@code java.base} drops work and leaves the flag set: in a channel, a closing executor or a timed offer. */
    private static final Pattern DROPS_WORK =
            Pattern.compile("java\\.nio\\.channels\\.spi\\.|sun\\.nio\\.ch\\.\\w+ChannelImpl#"
                    + "|java\\.util\\.concurrent\\.(\\w+#close|SubmissionPublisher#offer)");

    /** These set the flag when they swallow a failed write. A lock that they wait for sets it too, but drops nothing. */
    private static final Pattern DROPS_OUTPUT = Pattern.compile("java\\.io\\.Print(Stream|Writer)#");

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

    /** Returns whether a thread is in {@link System#exit}, where it waits for the shutdown hooks. */
    public static boolean isExiting(Thread thread) {
        return Stream.of(thread.getStackTrace())
                .anyMatch(frame -> frame.getClassName().equals("java.lang.Shutdown"));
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
        boolean isHarmless = interrupt == Interrupt.NONE && !isIn(DROPS_WORK, Stream.of(getStackTrace()));
        interrupt = isHarmless ? Interrupt.SENT : Interrupt.NOTICED;
        super.interrupt();
    }

    /** Returns whether the caller only puts the flag aside. The JDK does so in many places, which differ between versions. */
    private static boolean callerContinues() {
        var stack = StackWalker.getInstance(StackWalker.Option.SHOW_HIDDEN_FRAMES)
                .walk(frames -> frames.skip(2)
                        .map(StackWalker.StackFrame::toStackTraceElement)
                        .dropWhile(frame -> frame.getClassName().matches("(java|jdk)\\.\\w+\\.(invoke|reflect)\\..*"))
                        .toList());
        Predicate<StackTraceElement> isJdk = frame -> "java.base".equals(frame.getModuleName());
        return isIn(UNINTERRUPTIBLE, stack.stream())
                || (isJdk.test(stack.getFirst())
                        && !isIn(DROPS_OUTPUT, stack.stream().limit(1))
                        && !isIn(DROPS_WORK, stack.stream().takeWhile(isJdk)));
    }

    private static boolean isIn(Pattern code, Stream<StackTraceElement> frames) {
        return frames.anyMatch(frame ->
                code.matcher(frame.getClassName() + "#" + frame.getMethodName()).lookingAt());
    }

    private boolean noticed() {
        return interrupt == Interrupt.NOTICED || (interrupt == Interrupt.SENT && !super.isInterrupted());
    }

    @Override
    public void interrupt() {
        if (interrupt == Interrupt.SENT && !(equals(currentThread()) && callerContinues())) {
            interrupt = Interrupt.NOTICED;
        }
        super.interrupt();
    }

    @Override
    public boolean isInterrupted() {
        boolean isSet = super.isInterrupted();
        if (isSet && interrupt == Interrupt.SENT && equals(currentThread()) && !callerContinues()) {
            interrupt = Interrupt.NOTICED;
        }
        return isSet;
    }
}
