// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.ConsumerSpec.Handler;
import dev.fanout.Outcome;
import dev.fanout.Queue.Item;
import dev.fanout.spi.Platform;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Handles items on the platform's threads, several at a time, those of one entity one after another. Safe for use by many threads.
 *
 * <p>Where most items are of one tenant, the <em>crowd</em>, those of others overtake them: they have every second turn, and wait for one
 * item of the crowd, not for all of an entity.
 */
final class Hands {

    private final Platform platform;
    private final Handler handler;
    private final int concurrency;
    private final Runnable done;
    private final Deque<List<ClaimedItem>> waiting = new ArrayDeque<>();
    private final Deque<List<ClaimedItem>> overtaking = new ArrayDeque<>();
    private List<Handled> handled = new ArrayList<>();
    private int working;
    private boolean ending;
    private @Nullable String crowd;
    private boolean overtook;

    /** An item and what the handler said of it. */
    record Handled(ClaimedItem item, Outcome outcome) {}

    private record Chain(long line, long entity) {}

    Hands(Platform platform, Handler handler, int concurrency, Runnable done) {
        this.platform = platform;
        this.handler = handler;
        this.concurrency = concurrency;
        this.done = done;
    }

    /** Takes items to be handled; {@code crowd} is null if there is none. */
    void take(List<Item> items, @Nullable String crowd) {
        Map<Chain, List<ClaimedItem>> chains = new LinkedHashMap<>();
        for (Item item : items) {
            ClaimedItem one = (ClaimedItem) item;
            chains.computeIfAbsent(new Chain(one.claim().line(), one.claim().entityNo()), any -> new ArrayList<>())
                    .add(one);
        }
        int more;
        synchronized (this) {
            this.crowd = crowd;
            chains.values().forEach(chain -> (crowd == null || isOfCrowd(chain) ? waiting : overtaking).add(chain));
            more = Math.min(concurrency - working, waiting.size() + overtaking.size());
            working += more;
        }
        for (int i = 0; i < more; i++) {
            platform.execute(this::work);
        }
    }

    private boolean isOfCrowd(List<ClaimedItem> chain) {
        return chain.get(0).tenant().equals(crowd);
    }

    private void work() {
        for (List<ClaimedItem> chain = next(); !chain.isEmpty(); chain = next()) {
            handle(chain);
        }
    }

    private synchronized List<ClaimedItem> next() {
        if (isIdle()) {
            working--;
            return List.of();
        }
        overtook = !overtaking.isEmpty() && (!overtook || waiting.isEmpty());
        return (overtook ? overtaking : waiting).removeFirst();
    }

    /** What follows an event that is not done goes back, so that the entity's order holds; and so does what is left at the end. */
    private void handle(List<ClaimedItem> chain) {
        boolean stopped = false;
        for (int i = 0; i < chain.size(); i++) {
            if (i > 0 && !stopped && givesWay(chain.subList(i, chain.size()))) {
                break;
            }
            ClaimedItem item = chain.get(i);
            Outcome outcome = stopped || isEnding() ? Outcome.retry(Duration.ZERO) : handle(item);
            stopped |= !outcome.acknowledged();
            synchronized (this) {
                handled.add(new Handled(item, outcome));
            }
        }
        done.run();
    }

    private synchronized boolean givesWay(List<ClaimedItem> rest) {
        boolean gives = !overtaking.isEmpty() && isOfCrowd(rest);
        if (gives) {
            waiting.addFirst(rest);
            overtook = false;
        }
        return gives;
    }

    private Outcome handle(ClaimedItem item) {
        try {
            return Objects.requireNonNull(handler.handle(item), "the handler returned null");
        } catch (Throwable failure) {
            // an error is an answer, too: whatever it is, the consumer goes on
            return Outcome.failed(failure);
        }
    }

    /** Returns what has been handled since the last call. */
    synchronized List<Handled> handled() {
        List<Handled> all = handled;
        handled = new ArrayList<>();
        return all;
    }

    private synchronized boolean isEnding() {
        return ending;
    }

    /** Begins with nothing more, and takes back what nobody has begun with. */
    synchronized List<ClaimedItem> end() {
        ending = true;
        List<ClaimedItem> items = Stream.concat(waiting.stream(), overtaking.stream())
                .flatMap(List::stream)
                .toList();
        waiting.clear();
        overtaking.clear();
        return items;
    }

    /** Returns whether nobody would handle more of what there is at once. */
    synchronized boolean isFull() {
        return working == concurrency;
    }

    /** Returns whether a hand is free, or soon will be. */
    synchronized boolean isIdle() {
        return waiting.isEmpty() && overtaking.isEmpty();
    }

    /** Returns the crowd, if it is all that waits. */
    synchronized Optional<String> crowdAlone() {
        return overtaking.isEmpty() && !waiting.isEmpty() ? Optional.ofNullable(crowd) : Optional.empty();
    }
}
