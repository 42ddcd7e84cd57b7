// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.internal;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Detects leaked threads. */
public final class ThreadLeakDetector {

    private final Set<Thread> before;

    private ThreadLeakDetector(Set<Thread> before) {
        this.before = before;
    }

    /** Records the threads that exist now. */
    public static ThreadLeakDetector begin() {
        return new ThreadLeakDetector(Set.copyOf(Thread.getAllStackTraces().keySet()));
    }

    /** Returns the new threads that are still alive after the grace period. */
    public List<Thread> leftAfter(Duration grace) {
        long end = System.nanoTime() + grace.toNanos();
        return Thread.getAllStackTraces().keySet().stream()
                .filter(this::isSuspect)
                .filter(thread -> outlives(thread, end))
                .toList();
    }

    /** Formats thread names and stack traces for a failure message. */
    public static String describe(List<Thread> threads) {
        return threads.stream().map(ThreadLeakDetector::describe).collect(Collectors.joining());
    }

    private boolean isSuspect(Thread thread) {
        boolean ours = thread.getName().startsWith("fanout");
        boolean runners = thread.getName().startsWith("junit");
        return !before.contains(thread) && (ours || !thread.isDaemon()) && !runners;
    }

    private static boolean outlives(Thread thread, long end) {
        try {
            thread.join(Math.max(1, Duration.ofNanos(end - System.nanoTime()).toMillis()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return thread.isAlive();
    }

    private static String describe(Thread thread) {
        String stack = Arrays.stream(thread.getStackTrace())
                .map(frame -> "\n    at " + frame)
                .collect(Collectors.joining());
        return "thread '" + thread.getName() + "' (" + thread.getState() + ")" + stack + "\n";
    }
}
