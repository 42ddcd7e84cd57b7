// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spi.internal;

import dev.fanout.StreamSpec;
import dev.fanout.spi.Declaration;
import dev.fanout.spi.Layout;
import dev.fanout.spi.Limits;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Lets a deploy change a child's delay. */
public interface DeclaredDelays {

    /**
     * The stored delay of a child.
     *
     * @param replaced the declared delay that {@link dev.fanout.spi.Attachments#delay} has overridden, or null
     */
    record StoredDelay(Duration delay, @Nullable Duration replaced) {}

    /** Reads the delay of an attached child. */
    Optional<StoredDelay> storedDelay(String child);

    /**
     * Stores a declared delay and ends any override, if the stored delay is still {@code expected}. Fences the owners.
     *
     * @throws dev.fanout.StartRefusedException if the stream's retention is too short for the delay
     */
    boolean adoptDelay(String child, Duration expected, Duration declared);

    /**
     * Returns whether a store must ignore a stream's declared retention, because a child's stored delay needs more. That
     * is so while a deploy or a rollback shortens both.
     */
    static boolean keepsRetention(StreamSpec stream, Declaration declaration, Layout layout) {
        Duration retention = stream.retention();
        return retention != null
                && declaration.children().stream()
                        .filter(child -> child.stream().equals(stream.name()))
                        .anyMatch(child -> layout.attachment(child.name())
                                .map(Layout.Attachment::delay)
                                .filter(stored -> stored.compareTo(child.delay()) > 0)
                                .filter(stored ->
                                        stored.plus(Limits.BEYOND_DELAY).compareTo(retention) > 0)
                                .isPresent());
    }
}
