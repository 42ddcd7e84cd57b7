// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.subscription;

import dev.fanout.Event;
import dev.fanout.Subscriber.Gap;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.subscription.StreamFeed.Window;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One subscriber's place in a {@link StreamFeed}, and the gap that is still to be announced to it. Callers MUST hold the
 * feed's monitor.
 *
 * <p>A cursor is resuming (it has a token and no position), detached (it has a gap and no position) or attached.
 */
final class SubscriberCursor {

    private final StreamFeed feed;
    private final Platform platform;
    private final @Nullable String tenant;
    private final Runnable dispatch;

    private @Nullable String resumeToken;
    private @Nullable Window window;
    private @Nullable StreamPosition position;
    private long index;
    private @Nullable Gap gap;

    /** The position after the event or gap that the subscriber is handling. A later gap invalidates it. */
    private @Nullable StreamPosition inFlight;

    private boolean scheduled;
    private long behindSince;
    private long watermark;
    private long failedAt;
    private @Nullable String failure;

    /**
     * Creates a cursor.
     *
     * @param dispatch queues a turn of the subscriber
     */
    SubscriberCursor(
            StreamFeed feed,
            Platform platform,
            @Nullable String tenant,
            @Nullable String resumeToken,
            Runnable dispatch) {
        this.feed = feed;
        this.platform = platform;
        this.tenant = tenant;
        this.resumeToken = resumeToken;
        this.dispatch = dispatch;
        this.behindSince = platform.nanoTime();
        this.watermark = behindSince;
    }

    @Nullable
    String resumeToken() {
        return resumeToken;
    }

    /** Returns the index of the next event; the highest value if the cursor needs none of the buffered events. */
    long index() {
        return position == null ? Long.MAX_VALUE : index;
    }

    void startAt(Window current, StreamPosition start, long startIndex) {
        resumeToken = null;
        window = current;
        position = start;
        index = startIndex;
        if (startIndex < current.buffer().endIndex()) {
            schedule();
        }
    }

    /** Gives up the position. The cursor moves to the end of the buffer when the gap is announced. */
    void skipToEnd(Gap reason) {
        updateWatermark();
        if (!scheduled && position != null) {
            behindSince = platform.nanoTime();
        }
        if (gap == null || position != null) {
            gap = reason;
        }
        resumeToken = null;
        position = null;
        inFlight = null;
        if (feed.window() != null) {
            schedule();
        }
    }

    void schedule() {
        if (!scheduled && resumeToken == null) {
            scheduled = true;
            if (gap == null) {
                behindSince = platform.nanoTime();
            }
            dispatch.run();
        }
    }

    /** Returns the gap to announce next, if there is one. */
    @Nullable
    Gap takeGap() {
        if (gap != null) {
            if (position == null) {
                Window current = Objects.requireNonNull(feed.window());
                startAt(current, current.buffer().end(), current.buffer().endIndex());
            }
            inFlight = position;
        }
        return gap;
    }

    /** Returns the tenant's next event. If there is none, the next event or gap schedules the subscriber again. */
    @Nullable
    BufferedEvent takeEvent() {
        StreamPosition passed = Objects.requireNonNull(position);
        EventBuffer buffer = Objects.requireNonNull(window).buffer();
        BufferedEvent next = null;
        while (next == null && index < buffer.endIndex()) {
            BufferedEvent event = buffer.get(index++);
            Event stored = event.stored();
            if (passed.hasPassed(event)) {
                continue;
            }
            if (tenant == null
                    || stored == null
                    || tenant.equals(stored.entity().tenant())) {
                next = event;
                behindSince = event.readAt();
                inFlight = passed.copy();
                inFlight.pass(event);
            } else {
                passed.pass(event);
            }
        }
        updateWatermark();
        scheduled = next != null;
        feed.reached(index);
        return next;
    }

    /** Returns the token for the event or gap that was taken last. The supplier needs no lock. */
    Supplier<String> inFlightToken() {
        ResumeTokens tokens = Objects.requireNonNull(window).tokens();
        StreamPosition after = Objects.requireNonNull(inFlight);
        return () -> tokens.encode(after);
    }

    /**
     * Moves past the event or gap that was taken last.
     *
     * @param follows the gap that this leaves, if any
     */
    void acknowledge(@Nullable Gap follows) {
        if (inFlight != null) {
            position = inFlight;
            inFlight = null;
            gap = follows;
        }
    }

    String token() {
        if (resumeToken != null) {
            return resumeToken;
        }
        return gap != null || position == null || window == null
                ? ResumeTokens.UNKNOWN
                : window.tokens().encode(position);
    }

    /** Returns an upper bound for the time since the oldest commit that the subscriber has yet to handle. */
    Duration staleness() {
        updateWatermark();
        return Duration.ofNanos(platform.nanoTime() - watermark);
    }

    private void updateWatermark() {
        if (gap == null && position != null && window != null) {
            watermark = window.buffer().watermarkAt(inFlight == null ? index : index - 1, watermark);
        }
    }

    /** Returns how long the subscriber has had something to handle. */
    Duration backlogAge() {
        return scheduled || position == null ? Duration.ofNanos(platform.nanoTime() - behindSince) : Duration.ZERO;
    }

    /** Records a failure for the status. The text MUST hold no payload values. */
    void failed(String text) {
        failure = text;
        failedAt = platform.nanoTime();
    }

    @Nullable
    String failureWithin(Duration period) {
        return platform.nanoTime() - failedAt < period.toNanos() ? failure : null;
    }
}
