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
 * What a seed decides before anything runs. Half of all faults and kinds of children are absent from any one run (swarm testing:
 * Groce, Zhang, Eide, Chen and Regehr, ISSTA 2012): runs that do a bit of everything are all alike.
 *
 * @param seed what they are drawn from, and every later choice is
 * @param nodes how many processes run relays and cursors
 * @param partitions how many partitions each stream has
 * @param lanes how many lanes the streams share
 * @param entities how many entities of each type
 * @param twoStreams whether there are two streams that take appends
 * @param children the names of the children, of {@link Child#ALL}
 * @param faults what goes wrong
 * @param chaos how long it goes wrong
 * @param pace the mean time between two transactions of the application
 * @param lease the length of a lease
 * @param slab how many records are handled together
 * @param wakeMode how appends wake the relay
 * @param patient whether the backstop comes once an hour only: then nothing arrives in time that depends on it
 * @param uses what is done beside appending and delivering; {@link #with} adds the children that it needs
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

    private static final int[] SLABS = {1, 2, 3, 8, 64};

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
     * Draws the options of a seed.
     *
     * @param seed any number
     * @return the options
     */
    public static Options drawn(long seed) {
        // neighbouring seeds of Random begin alike: mixed, they have nothing in common
        Random random = new Random((seed + 1) * 0x9e3779b97f4a7c15L);
        Set<Fault> faults = EnumSet.noneOf(Fault.class);
        for (Fault fault : Fault.values()) {
            if (random.nextInt(2) == 0) {
                faults.add(fault);
            }
        }
        if (random.nextInt(3) > 0) {
            // short retention means many passes: in one of six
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
                        SLABS[random.nextInt(SLABS.length)],
                        wakeMode,
                        wakeMode == WakeMode.ADAPTIVE && random.nextInt(2) == 0,
                        Set.of())
                .with(uses(seed));
    }

    /** From a random source of their own: what else a seed means does not depend on them. */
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
     * The same, and more is done.
     *
     * @param more what is done as well
     * @return other options of the same seed
     */
    public Options with(Set<Use> more) {
        Set<Use> all = EnumSet.noneOf(Use.class);
        all.addAll(uses);
        all.addAll(more);
        Set<String> needed = new LinkedHashSet<>(children);
        if (all.contains(Use.QUEUES)) {
            needed.add(Child.LINES.name());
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

    /** A stream that keeps its records for seconds has no delayed children. */
    private static List<String> children(Random random, boolean twoStreams, boolean forgetful) {
        List<String> drawn = new ArrayList<>();
        for (Child child : Child.ALL) {
            boolean possible = (twoStreams || !child.stream().equals(Child.ORDERS))
                    && (!forgetful || child.delay().isZero())
                    && (!child.stream().equals(Child.COPIES) || drawn.contains(Child.COPIER));
            if (random.nextInt(3) == 0 && possible) {
                drawn.add(child.name());
            }
        }
        return drawn.isEmpty() ? List.of(Child.ALL.get(0).name()) : drawn;
    }

    /** The lease of the process that is started as the nth. */
    Duration leaseOf(int nth) {
        return has(Use.LEASES) && nth % 2 == 1 ? lease.multipliedBy(5) : lease;
    }

    boolean has(Fault fault) {
        return faults.contains(fault);
    }

    boolean has(Use use) {
        return uses.contains(use);
    }
}
