// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Lets a deploy change a child's delay. */
public interface DeclaredDelays {

    /**
     * The stored delay of a child.
     *
     * @param replaced the declared delay that {@link dev.fanout.internal.store.Attachments#delay} has overridden, or null
     */
    record StoredDelay(Duration delay, @Nullable Duration replaced) {}

    /** Reads the delay of an attached child. */
    Optional<StoredDelay> storedDelay(String child);

    /** Stores a declared delay and ends any override, if the stored delay is still {@code expected}. Fences the owners. */
    boolean adoptDelay(String child, Duration expected, Duration declared);
}
