// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import java.util.List;
import java.util.Random;

/**
 * The configuration of a {@link FlowPhase}. Any twenty consecutive seeds combine each kind with each property.
 *
 * @param property the property that the workload is made for; the fate of the events is checked in every workload
 * @param concurrency the threads of each partition, or of the consumer
 */
record FlowSetup(long seed, Kind kind, FlowProperty property, Style style, int concurrency, int partitions) {

    /** The kinds of handler. */
    enum Kind {
        PER_EVENT,
        BATCHES,
        TRANSACTIONAL,
        CONSUMER
    }

    /** What a call receives, and how it reports a failure. */
    enum Style {
        ONE_EVENT,
        /** The call returns the outcomes up to the event that failed. */
        BATCH_WITH_OUTCOMES,
        /** The call throws, so the engine cannot tell which event failed. */
        BATCH_THAT_THROWS
    }

    static Kind kindOf(long seed) {
        return Kind.values()[Math.floorMod(seed, Kind.values().length)];
    }

    static FlowProperty propertyOf(long seed) {
        return FlowProperty.WITH_WORKLOAD.get(
                Math.floorMod(Math.floorDiv(seed, Kind.values().length), FlowProperty.WITH_WORKLOAD.size()));
    }

    static FlowSetup drawn(long seed, Random random) {
        Kind kind = kindOf(seed);
        Style style = switch (kind) {
            case BATCHES -> pick(random, List.of(Style.BATCH_WITH_OUTCOMES, Style.BATCH_THAT_THROWS));
            case TRANSACTIONAL -> pick(random, List.of(Style.values()));
            case PER_EVENT, CONSUMER -> Style.ONE_EVENT;
        };
        int concurrency = (kind == Kind.TRANSACTIONAL && random.nextBoolean())
                ? 1
                : pick(random, List.of(1, 1, 2, 3, 4, 6, 8, 16));
        int partitions = concurrency > 6 ? 1 : pick(random, List.of(1, 1, 2, 3));
        return new FlowSetup(seed, kind, propertyOf(seed), style, concurrency, partitions);
    }

    static <E> E pick(Random random, List<E> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** Returns the number of thread pools. Each partition of a projection has its own, and a consumer has one. */
    int pools() {
        return kind == Kind.CONSUMER ? 1 : partitions;
    }

    int threads() {
        return pools() * concurrency;
    }

    /** Returns whether a failure can undo or hide the success of other events, which must then be repeated. */
    boolean failsTogether() {
        return kind == Kind.TRANSACTIONAL || style == Style.BATCH_THAT_THROWS;
    }
}
