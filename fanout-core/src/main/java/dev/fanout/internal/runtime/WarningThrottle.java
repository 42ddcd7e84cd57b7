// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits warnings that can occur once per entity. The first three of a kind in a minute are logged at WARN and the rest at
 * DEBUG; one more WARN then gives their number. Safe for use by many threads.
 */
public final class WarningThrottle {

    private static final SanitizingLogger LOG = SanitizingLogger.of(WarningThrottle.class);
    private static final int PER_WINDOW = 3;
    private static final int KEYS_PER_WINDOW = 50;
    private static final long WINDOW = Duration.ofMinutes(1).toNanos();

    private final LongSupplier clock;
    private final Map<String, Window> windows = new LinkedHashMap<>();

    private static final class Window {
        private final long start;
        private final Set<Object> keys = new HashSet<>();
        private long count;

        private Window(long start) {
            this.start = start;
        }
    }

    /** Creates a throttle that uses a monotonic clock in nanoseconds. */
    public WarningThrottle(LongSupplier clock) {
        this.clock = clock;
    }

    /**
     * Logs a warning, at DEBUG if there have been too many of its kind.
     *
     * @param kind what happened and to which child, as the summary states it: "child=search parked an entity"
     */
    public void warn(SanitizingLogger log, String kind, String format, @Nullable Object... arguments) {
        if (admits(kind)) {
            log.warn(format, arguments);
        } else {
            log.debug(format, arguments);
        }
    }

    /** Returns whether an event's failure has a warning in its logging context this minute, and so needs no other. */
    public synchronized boolean hasWarnedInContext(String child, @Nullable Object eventId) {
        return windows.values().stream().anyMatch(window -> window.keys.contains(child + " " + eventId + " 1"));
    }

    private synchronized boolean admits(String kind) {
        flush();
        Window window = windows.computeIfAbsent(kind, first -> new Window(clock.getAsLong()));
        return ++window.count <= PER_WINDOW;
    }

    /** Returns whether to log a warning that each key gets once a minute, for up to 50 keys of a kind. */
    public synchronized boolean admitsOnce(String kind, Object key) {
        flush();
        Window window = windows.computeIfAbsent(kind, first -> new Window(clock.getAsLong()));
        if (window.keys.size() < KEYS_PER_WINDOW) {
            return window.keys.add(key);
        }
        window.count += window.keys.contains(key) ? 0 : 1;
        return false;
    }

    /** Logs the summaries of the minutes that have ended. */
    public synchronized void flush() {
        long now = clock.getAsLong();
        windows.entrySet().removeIf(entry -> {
            boolean ended = now - entry.getValue().start >= WINDOW;
            if (ended) {
                summarise(entry.getKey(), entry.getValue());
            }
            return ended;
        });
    }

    /** Logs all summaries, when the engine closes. */
    public synchronized void flushAll() {
        windows.forEach(WarningThrottle::summarise);
        windows.clear();
    }

    private static void summarise(String kind, Window window) {
        if (!window.keys.isEmpty() && window.count > 0) {
            LOG.warn("{}: {} more times in one minute, which are not logged", kind, window.count);
        } else if (window.count > PER_WINDOW) {
            LOG.warn(
                    "{}: {} times in one minute; all but the first {} are logged at DEBUG",
                    kind,
                    window.count,
                    PER_WINDOW);
        }
    }
}
