// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.WakeMode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;

/**
 * The configuration of a simulation, derived from a seed. Each run omits about half of the faults and kinds of
 * children, because runs that enable everything behave alike (swarm testing: Groce, Zhang, Eide, Chen and Regehr, ISSTA
 * 2012).
 *
 * @param seed the source of these options and of every later random choice
 * @param nodes the number of processes that run relays and cursors
 * @param partitions the number of partitions per stream
 * @param lanes the number of lanes that the streams share
 * @param entities the number of entities of each type
 * @param twoStreams whether two streams accept appends
 * @param children the names of the children, from {@link Child#ALL}
 * @param faults the faults to inject
 * @param chaos how long faults are injected
 * @param pace the mean time between application transactions
 * @param lease the lease length
 * @param slab the batch size, in records
 * @param wakeMode how appends wake the relay
 * @param patient whether the fallback poll runs only hourly, so that any delivery that depends on it is too late
 * @param uses the features exercised besides appending and delivering; {@link #with} adds the children they need
 */
public record Options(
        long seed,
        int nodes,
        int partitions,
        int lanes,
        int entities,
        boolean twoStreams,
        List<String> children,
        Set<Fault> faults,
        Duration chaos,
        Duration pace,
        Duration lease,
        int slab,
        WakeMode wakeMode,
        boolean patient,
        Set<Use> uses) {

    private static final int[] SLAB_SIZES = {1, 2, 3, 8, 64};
    private static final int[] CHECKPOINT_MILLIS = {0, 200, 2_000, 5_000, 5_000, 10_000, 10_000};
    private static final int[] LINGER_MILLIS = {0, 0, 50, 0, 5, 0, 200, 0, 50, 0, 1_000};

    /** Copies the collections, in an order that is the same in every process. */
    public Options {
        children = List.copyOf(children);
        EnumSet<Fault> sorted = EnumSet.noneOf(Fault.class);
        sorted.addAll(faults);
        faults = Collections.unmodifiableSet(sorted);
        EnumSet<Use> used = EnumSet.noneOf(Use.class);
        used.addAll(uses);
        uses = Collections.unmodifiableSet(used);
    }

    /**
     * Derives options from a seed.
     *
     * @param seed any number
     * @return the options
     */
    public static Options drawn(long seed) {
        // mix the seed, because Random produces similar first values for adjacent seeds
        Random random = new Random((seed + 1) * 0x9e3779b97f4a7c15L);
        Set<Fault> faults = EnumSet.noneOf(Fault.class);
        for (Fault fault : Fault.values()) {
            if (random.nextInt(2) == 0) {
                faults.add(fault);
            }
        }
        if (random.nextInt(3) > 0) {
            // short retention causes many passes, so enable it in only one run in six
            faults.remove(Fault.RETENTION);
        }
        boolean twoStreams = random.nextInt(3) == 0;
        WakeMode wakeMode = List.of(WakeMode.values()).get(random.nextInt(WakeMode.values().length));
        return new Options(
                        seed,
                        1 + random.nextInt(4),
                        1 + random.nextInt(3),
                        1 + random.nextInt(2),
                        1 + random.nextInt(8),
                        twoStreams,
                        children(random, twoStreams, faults.contains(Fault.RETENTION)),
                        faults,
                        Duration.ofSeconds(5 + random.nextInt(20)),
                        Duration.ofMillis(50 + random.nextInt(400)),
                        Duration.ofSeconds(3 + random.nextInt(6)),
                        SLAB_SIZES[random.nextInt(SLAB_SIZES.length)],
                        wakeMode,
                        wakeMode == WakeMode.ADAPTIVE && random.nextInt(2) == 0,
                        Set.of())
                .with(uses(seed));
    }

    /** Selects the features with a separate random source, so that they do not affect the seed's other options. */
    private static Set<Use> uses(long seed) {
        Random random = new Random((seed + 1) * 0xd1342543de82ef95L);
        Set<Use> drawn = EnumSet.noneOf(Use.class);
        for (Use use : Use.values()) {
            if (random.nextInt(4) == 0) {
                drawn.add(use);
            }
        }
        return drawn;
    }

    /**
     * Returns a copy with additional features enabled.
     *
     * @param more the features to add
     * @return new options with the same seed
     */
    public Options with(Set<Use> more) {
        Set<Use> all = EnumSet.noneOf(Use.class);
        all.addAll(uses);
        all.addAll(more);
        Set<String> needed = new LinkedHashSet<>(children);
        if (all.contains(Use.QUEUES)) {
            needed.add(Child.QUEUE.name());
        }
        if (all.contains(Use.FILTER_ROLLOUTS)) {
            needed.add(Child.REFILTERED.name());
        }
        if (all.contains(Use.DELAY_ROLLOUTS) && !has(Fault.RETENTION)) {
            needed.add(Child.REDELAYED.name());
        }
        if (all.contains(Use.DOCUMENT_CHANGES)) {
            needed.add(DocumentChangeWorkload.CHILD);
        }
        if (all.contains(Use.APPEND_ORDER)) {
            needed.add("table");
            needed.add(
                    Child.STRICT.get(Math.floorMod(seed, Child.STRICT.size())).name());
        }
        if (all.contains(Use.TOTALS)) {
            needed.add(Child.TOTALS.name());
        }
        return new Options(
                seed,
                nodes,
                partitions,
                lanes,
                entities,
                twoStreams,
                List.copyOf(needed),
                faults,
                chaos,
                pace,
                lease,
                slab,
                wakeMode,
                patient,
                all);
    }

    /** Returns whether a child declares {@code dropBehind}: in turn all, none and some do. It consumes no random number. */
    boolean dropsBehind(Child child) {
        return has(Fault.RETENTION)
                && switch (Math.floorMod(seed, 3)) {
                    case 0 -> true;
                    case 1 -> false;
                    default -> Math.floorMod(seed + child.name().hashCode(), 2) == 0;
                };
    }

    /** Returns whether records can be removed before a child has read them. */
    boolean mayLose(Child child) {
        return has(Fault.HOLES) || dropsBehind(child);
    }

    private static List<String> children(Random random, boolean twoStreams, boolean shortRetention) {
        List<String> drawn = new ArrayList<>();
        for (Child child : Child.ALL) {
            boolean possible = (twoStreams || !child.stream().equals(Child.ORDERS))
                    && (!shortRetention || child.delay().isZero())
                    && (!child.stream().equals(Child.COPIES) || drawn.contains(Child.COPIER));
            if (random.nextInt(3) == 0 && possible) {
                drawn.add(child.name());
            }
        }
        return drawn.isEmpty() ? List.of(Child.ALL.get(0).name()) : drawn;
    }

    /** Returns the lease length of the nth process started. */
    Duration leaseOf(int nth) {
        return has(Use.LEASES) && nth % 2 == 1 ? lease.multipliedBy(5) : lease;
    }

    /**
     * Returns the checkpoint interval. Most seeds use one that is long compared with the pace, because only sustained
     * traffic defers checkpoints.
     */
    Duration checkpointInterval() {
        return Duration.ofMillis(CHECKPOINT_MILLIS[Math.floorMod(seed, CHECKPOINT_MILLIS.length)]);
    }

    /** Returns the relay's linger. The number of choices shares no factor with that of the checkpoint intervals. */
    Duration relayLinger() {
        return Duration.ofMillis(LINGER_MILLIS[Math.floorMod(seed, LINGER_MILLIS.length)]);
    }

    /** Returns whether the queue declares {@code backOffByInstance()}. The period shares no factor with those above. */
    boolean backsOffByInstance() {
        return Math.floorMod(seed, 3) == 0;
    }

    boolean has(Fault fault) {
        return faults.contains(fault) || (fault == Fault.DEPLOYMENTS && hasRollouts());
    }

    boolean hasRollouts() {
        return has(Use.FILTER_ROLLOUTS) || has(Use.DELAY_ROLLOUTS);
    }

    boolean has(Use use) {
        return uses.contains(use);
    }
}
