// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.ChildSpec.Kind;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** Describes a simulated child for the model, independently of its declaration to the engine. */
record Child(
        String name,
        String stream,
        Kind kind,
        Duration delay,
        boolean fromBeginning,
        boolean evenOnly,
        int concurrency,
        boolean latestOnly) {

    static final String ASSETS = "assets";
    static final String ORDERS = "orders";
    static final String COPIES = "copies";
    static final String COPIER = "copier";

    /** The child that declares a transaction per event. */
    static final String PER_EVENT = "singletable";

    static final String STRICT_PER_EVENT = "strictsingletable";

    /** The event type that filtering children accept. */
    static final String EVEN = "changed.even";

    static final String ODD = "changed.odd";

    /** A child of each kind. */
    static final List<Child> ALL = List.of(
            of("search", ASSETS, Kind.PLAIN),
            of("table", ASSETS, Kind.TRANSACTIONAL),
            of(COPIER, ASSETS, Kind.STREAM),
            of("reader", COPIES, Kind.PLAIN),
            of("mirror", COPIES, Kind.TRANSACTIONAL).withFromBeginning(),
            of("cache", ASSETS, Kind.SELF_GATED).withFromBeginning(),
            of("picky", ASSETS, Kind.PLAIN).withEvenOnly(),
            of("pickytable", ASSETS, Kind.TRANSACTIONAL).withEvenOnly(),
            of("wide", ASSETS, Kind.PLAIN).withConcurrency(3),
            of("newest", ASSETS, Kind.SELF_GATED).withLatestOnly(),
            of("later", ASSETS, Kind.PLAIN).withDelay(Duration.ofSeconds(3)),
            of("latertable", ASSETS, Kind.TRANSACTIONAL).withDelay(Duration.ofMillis(1500)),
            of("sales", ORDERS, Kind.PLAIN).withFromBeginning(),
            of("ledger", ORDERS, Kind.TRANSACTIONAL),
            of("widetable", ASSETS, Kind.TRANSACTIONAL).withConcurrency(3),
            of(PER_EVENT, ASSETS, Kind.TRANSACTIONAL));

    /** Added by {@link Use#QUEUES} instead of being selected at random. */
    static final Child QUEUE = of("lines", ASSETS, Kind.QUEUE).withFromBeginning();

    /** Added by {@link Use#TOTALS} instead of being selected at random. */
    static final Child TOTALS = of("totals", ASSETS, Kind.TRANSACTIONAL).withFromBeginning();

    /** Added by {@link Use#FILTER_ROLLOUTS}. Every release accepts the even events, and some accept more. */
    static final Child REFILTERED = of("handlers", ASSETS, Kind.PLAIN).withEvenOnly();

    /** Added by {@link Use#DELAY_ROLLOUTS}. No release declares a shorter delay than this one. */
    static final Child REDELAYED = of("followups", ASSETS, Kind.PLAIN).withDelay(Duration.ofMillis(500));

    /** {@link Use#APPEND_ORDER} adds one of these. */
    static final List<Child> STRICT = List.of(
            of("stricttable", ASSETS, Kind.TRANSACTIONAL),
            of("strictsearch", ASSETS, Kind.PLAIN),
            of(STRICT_PER_EVENT, ASSETS, Kind.TRANSACTIONAL));

    static Child named(String name) {
        return Stream.of(ALL, STRICT, List.of(REFILTERED, REDELAYED, QUEUE, TOTALS))
                .flatMap(List::stream)
                .filter(child -> child.name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    boolean accepts(String type) {
        return !evenOnly || type.equals(EVEN);
    }

    boolean acceptsTombstones() {
        return accepts("asset.deleted");
    }

    /** Returns the stream to which the child's events are originally appended. */
    String root() {
        return stream.equals(COPIES) ? ASSETS : stream;
    }

    /** Returns whether the child has a store that can be reset. */
    boolean isProjection() {
        return kind != Kind.STREAM && kind != Kind.QUEUE;
    }

    boolean isStrict() {
        return STRICT.contains(this);
    }

    boolean hasTransactionPerEvent() {
        return name.equals(PER_EVENT) || name.equals(STRICT_PER_EVENT);
    }

    boolean isQueue() {
        return kind == Kind.QUEUE;
    }

    boolean isTransactional() {
        return kind == Kind.TRANSACTIONAL;
    }

    private static Child of(String name, String stream, Kind kind) {
        return new Child(name, stream, kind, Duration.ZERO, false, false, 1, false);
    }

    private Child withFromBeginning() {
        return new Child(name, stream, kind, delay, true, evenOnly, concurrency, latestOnly);
    }

    private Child withEvenOnly() {
        return new Child(name, stream, kind, delay, fromBeginning, true, concurrency, latestOnly);
    }

    private Child withConcurrency(int calls) {
        return new Child(name, stream, kind, delay, fromBeginning, evenOnly, calls, latestOnly);
    }

    private Child withLatestOnly() {
        return new Child(name, stream, kind, delay, fromBeginning, evenOnly, concurrency, true);
    }

    private Child withDelay(Duration time) {
        return new Child(name, stream, kind, time, fromBeginning, evenOnly, concurrency, latestOnly);
    }
}
