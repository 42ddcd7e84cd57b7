// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import dev.fanout.internal.text.Units;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Decides which of a stream's events stay in the history. Immutable.
 *
 * <p>An event in several streams follows the most demanding policy. Under every policy, an event stays while a log holds
 * it, and while it is pending, parked or queued. An entity's row stays unless its id was generated, so versions never restart. The last
 * event of each partition in use stays too, and that of each tenant in a stream partitioned by tenant. While an event
 * stays for one of these reasons or for another stream, so does its entity's newest event. A child follows the nearest
 * policy upstream.
 *
 * @see StreamSpec#history(HistoryPolicy)
 */
public final class HistoryPolicy {

    private static final HistoryPolicy ALL = new HistoryPolicy(false, null);
    private static final HistoryPolicy LATEST = new HistoryPolicy(true, null);

    private final boolean latest;
    private final @Nullable Duration window;

    private HistoryPolicy(boolean latest, @Nullable Duration window) {
        this.latest = latest;
        this.window = window;
    }

    /** {@return the default policy, which keeps every event} */
    public static HistoryPolicy all() {
        return ALL;
    }

    /**
     * Keeps each entity's newest event, as Kafka's log compaction does. A rebuild is complete if each event carries its
     * entity's full state.
     *
     * <p>Otherwise drills report differences. For a pruned event, {@code awaitApplied} returns {@link Applied#APPLIED},
     * or {@link Applied#FILTERED} if the child rejected it.
     *
     * @return the policy
     */
    public static HistoryPolicy latest() {
        return LATEST;
    }

    /**
     * Keeps nothing older than a given age, not even an entity's last event. A rebuild then requires {@link
     * Rebuilds.Option#INCOMPLETE}. If the stream's {@linkplain StreamSpec#retention(Duration) retention} is longer, the
     * events stay that long.
     *
     * <p>No drills are scheduled. Pruning an event also deletes the record that a child applied it, so {@code verify}
     * checks only the entities that still have events. For a pruned event, {@code awaitApplied} returns {@link
     * Applied#APPLIED} if the child has no filter, and otherwise {@link Applied#FILTERED}.
     *
     * @param age the age, at least {@link Settings#retentionFloor()}; that minimum is checked when the policy is used
     * @return the policy
     * @throws IllegalArgumentException if the age is less than a millisecond or exceeds {@link
     *     StreamSpec#LONGEST_RETENTION}
     */
    public static HistoryPolicy window(Duration age) {
        if (Objects.requireNonNull(age, "age").compareTo(Duration.ofMillis(1)) < 0
                || age.compareTo(StreamSpec.LONGEST_RETENTION) > 0) {
            throw new IllegalArgumentException("history window " + age + "; use at least a millisecond and at most "
                    + StreamSpec.LONGEST_RETENTION.toDays() + " days");
        }
        return new HistoryPolicy(false, age.truncatedTo(ChronoUnit.MILLIS));
    }

    /** {@return the age at which events are removed; empty unless this policy is a window} */
    public Optional<Duration> window() {
        return Optional.ofNullable(window);
    }

    /**
     * Parses a policy, ignoring case.
     *
     * @param text {@code all}, {@code latest}, or a window such as {@code 7d}, {@code 12h}, {@code 90m} or {@code P7D}
     * @return the policy
     * @throws IllegalArgumentException if the text is none of these
     */
    public static HistoryPolicy parse(String text) {
        String word = Objects.requireNonNull(text, "text").strip().toLowerCase(Locale.ROOT);
        return switch (word) {
            case "all" -> ALL;
            case "latest" -> LATEST;
            default ->
                window(
                        Units.parseDuration(word)
                                .orElseThrow(
                                        () -> new IllegalArgumentException(
                                                "'" + FanoutException.oneLine(text)
                                                        + "' is not a history policy; use all, latest, or a window with its unit, such as 7d or 12h")));
        };
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof HistoryPolicy policy
                && latest == policy.latest
                && Objects.equals(window, policy.window);
    }

    @Override
    public int hashCode() {
        return Objects.hash(latest, window);
    }

    /** Returns the text that {@link #parse} reads. This is also the stored form. */
    @Override
    public String toString() {
        if (window == null) {
            return latest ? "latest" : "all";
        }
        return Units.exactDuration(window);
    }
}
