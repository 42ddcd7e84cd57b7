// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.ChildSpec.Kind;
import dev.fanout.Settings;
import java.time.Duration;
import java.util.List;
import java.util.Random;

/**
 * The configuration of a {@link SlowHandlerPhase}.
 *
 * @param kind the kind of the only child; a queue has a consumer on each node
 * @param takesBatches whether the projection overrides the batch method
 * @param source where the slow calls get their events
 * @param lease the lease length of the nodes and of a consumer's items
 * @param inFlight how many of a queue's items may be claimed at a time
 */
record SlowHandlerSetup(
        Kind kind,
        boolean takesBatches,
        int concurrency,
        Source source,
        int nodes,
        int partitions,
        int entities,
        Duration lease,
        int inFlight) {

    static final String CHILD = "handler";
    static final String WORKER = "worker";

    /** Its safety margin is shorter than the time between two checkpoints, so a lease can expire between them. */
    private static final Duration SHORT_LEASE = Duration.ofSeconds(2);

    enum Source {
        LOG,
        REQUEUE,
        REBUILD,
        REBUILD_BESIDE
    }

    static SlowHandlerSetup drawn(Random random) {
        Kind kind = pick(random, List.of(Kind.PLAIN, Kind.PLAIN, Kind.SELF_GATED, Kind.TRANSACTIONAL, Kind.QUEUE));
        List<Source> sources = switch (kind) {
            case QUEUE -> List.of(Source.LOG, Source.LOG, Source.REQUEUE);
            case TRANSACTIONAL -> List.of(Source.LOG, Source.LOG, Source.REQUEUE, Source.REBUILD);
            default -> List.of(Source.LOG, Source.LOG, Source.REQUEUE, Source.REBUILD, Source.REBUILD_BESIDE);
        };
        return new SlowHandlerSetup(
                kind,
                kind != Kind.QUEUE && random.nextInt(5) == 0,
                pick(random, List.of(1, 1, 1, 2, 4)),
                pick(random, sources),
                1 + random.nextInt(2),
                1 + random.nextInt(2),
                pick(random, List.of(1, 3, 8, 30)),
                random.nextInt(3) == 0 ? SHORT_LEASE : Settings.defaults().leaseLength(),
                kind == Kind.QUEUE ? pick(random, List.of(1, 8, 100, 100)) : 1);
    }

    /** Returns the nearest setup that a list handler allows. */
    SlowHandlerSetup forLists() {
        return new SlowHandlerSetup(
                kind == Kind.PLAIN ? Kind.PLAIN : Kind.TRANSACTIONAL,
                true,
                1,
                source == Source.REBUILD_BESIDE ? Source.REBUILD : source,
                nodes,
                partitions,
                entities,
                lease,
                1);
    }

    private static <E> E pick(Random random, List<E> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** Returns the default settings, apart from the lease. */
    Settings settings() {
        return Settings.defaults().heartbeatInterval(lease.dividedBy(5)).leaseLength(lease);
    }

    boolean isQueue() {
        return kind == Kind.QUEUE;
    }

    /** Returns whether the consumers name their instance. A draw of its own would change the runs of pinned seeds. */
    boolean namesInstance() {
        return (partitions + entities) % 2 == 0;
    }

    boolean isRebuild() {
        return source == Source.REBUILD || source == Source.REBUILD_BESIDE;
    }
}
