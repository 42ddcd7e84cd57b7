// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.bridge;

import dev.fanout.Queue;
import dev.fanout.internal.store.Causes;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Claims.DeadItem;
import dev.fanout.internal.store.Claims.DeadSelection;
import dev.fanout.internal.store.ParkedCause;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The operations on a queue that only the command line and the console call. They fail as {@link Queue} does. */
public interface DeadItemOperations {

    /** A review reads this many of the oldest items at most, each with one line of its cause and without its event. */
    int MAX_ITEMS = 100_000;

    /**
     * The dead items that an operator is shown or asked about.
     *
     * @param items the items, oldest first
     * @param truncated whether later items were not read
     */
    record Review(List<DeadItem> items, boolean truncated) {

        /** Returns the items with the key of a cause, or all for null. */
        public Review withCause(@Nullable String cause) {
            if (cause == null) {
                return this;
            }
            String key = Causes.checkKey(cause);
            return new Review(
                    items.stream()
                            .filter(item -> Causes.key(item.dead().cause()).equals(key))
                            .toList(),
                    truncated);
        }

        public Review first(int limit) {
            return items.size() <= limit ? this : new Review(items.subList(0, limit), true);
        }

        /** Groups the items, largest group first. */
        public List<ParkedCause> causes() {
            Map<String, ParkedCause> groups = new LinkedHashMap<>();
            for (DeadItem item : items) {
                Claims.Dead dead = item.dead();
                String key = Causes.key(dead.cause());
                groups.merge(
                        key,
                        new ParkedCause(key, dead.cause(), 1, dead.diedAt()),
                        (group, one) -> new ParkedCause(key, group.example(), group.entities() + 1, group.oldest()));
            }
            return groups.values().stream()
                    .sorted(Comparator.comparingLong(ParkedCause::entities).reversed())
                    .toList();
        }

        /** Returns the lines that {@linkplain Causes#summarize list} the items' different messages. */
        public List<String> messages() {
            return Causes.summarize(items.stream().map(item -> item.dead().cause()));
        }
    }

    /** Reads the selected items. It changes nothing. */
    Review review(DeadSelection selection);

    /** Reads the events of the reviewed items. */
    List<Queue.Dead> load(Review review);

    /** Requeues those of the reviewed items that are still dead, and returns their number. */
    long requeueReviewed(Review review);

    /** Deletes those of the reviewed items that are unchanged, and returns their number. */
    long discardReviewed(Review review);

    /** Counts the items of one instance; empty if it does not exist. */
    Optional<Queue.Depth> depth(String tenant, String instance);
}
