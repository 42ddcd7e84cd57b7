// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Generates the writes and faults of a plan. Every approach runs the same list. */
final class Workload {

    private static final int WRITE_INTERVAL = 200;
    private static final int WARM_UP_INTERVAL = 150;
    private static final int HOT_ITEMS = 10;
    private static final int COUNTERS = 2_000;
    private static final int WRITES_PER_KILL = 8;
    private static final int BURST_INTERVAL = 500;
    private static final int WRITES_PER_BURST = 4;
    private static final double DROP_PROBABILITY = 0.4;

    sealed interface Action {}

    /** Starts a phase. */
    record Begin(Failure failure) implements Action {}

    /** Sends writes at once. The listed stores lose their reply to them. */
    record Send(List<Write> writes, List<Integer> dropReplyOf) implements Action {}

    /** Kills the process when these writes are committed and have reached no store. */
    record Kill(List<Write> writes) implements Action {}

    /** Cuts or restores the network to a store. */
    record Network(int store, boolean cut) implements Action {}

    /** An action and its time in milliseconds. */
    record Step(int at, Action action) {}

    private final Plan plan;
    private final Random random;
    private final List<Step> steps = new ArrayList<>();
    private final List<String> items = new ArrayList<>();
    private int writes;

    private Workload(Plan plan) {
        this.plan = plan;
        this.random = new Random(plan.seed());
    }

    static List<Step> of(Plan plan) {
        return new Workload(plan).generate();
    }

    private List<Step> generate() {
        for (int at = 0; at < plan.warmUp(); at += WARM_UP_INTERVAL) {
            steps.add(new Step(at, new Send(List.of(create()), List.of())));
        }
        int start = plan.warmUp();
        for (int cycle = 0; cycle < plan.cycles(); cycle++) {
            for (Plan.Phase phase : plan.phases()) {
                steps.add(new Step(start, new Begin(phase.failure())));
                addFaults(phase, start);
                addWrites(phase, start);
                start += phase.length();
            }
        }
        steps.sort(Comparator.comparingInt(Step::at));
        return List.copyOf(steps);
    }

    private void addFaults(Plan.Phase phase, int start) {
        switch (phase.failure()) {
            case KILL ->
                steps.add(new Step(
                        start,
                        new Kill(Stream.generate(this::next)
                                .limit(WRITES_PER_KILL)
                                .toList())));
            case INVERSION -> {
                for (int at = 0; at < phase.faults(); at += BURST_INTERVAL) {
                    String id = hotItem();
                    List<Write> burst = Stream.generate(() -> write(Write.Kind.PUT, id))
                            .limit(WRITES_PER_BURST)
                            .toList();
                    steps.add(new Step(start + at, new Send(burst, List.of())));
                }
            }
            case CUT -> {
                int length = phase.faults() / 2;
                for (int store = 0; store < plan.stores(); store++) {
                    int from = start + random.nextInt(length);
                    steps.add(new Step(from, new Network(store, true)));
                    steps.add(new Step(from + length, new Network(store, false)));
                }
            }
            case DROPPED_REPLY, NONE -> {}
        }
    }

    private void addWrites(Plan.Phase phase, int start) {
        for (int at = WRITE_INTERVAL / 2; at < phase.length(); at += WRITE_INTERVAL) {
            Write write = next();
            List<Integer> dropped = List.of();
            if (phase.failure() == Failure.DROPPED_REPLY
                    && at < phase.faults()
                    && write.kind() == Write.Kind.INCREMENT) {
                dropped = IntStream.range(0, plan.stores())
                        .filter(store -> random.nextDouble() < DROP_PROBABILITY)
                        .boxed()
                        .toList();
            }
            steps.add(new Step(start + at, new Send(List.of(write), dropped)));
        }
    }

    private Write next() {
        int percent = random.nextInt(100);
        if (percent < 20 || items.isEmpty()) {
            return create();
        } else if (percent < 55) {
            return write(Write.Kind.PUT, items.get(random.nextInt(items.size())));
        } else if (percent < 65) {
            return write(Write.Kind.PUT, hotItem());
        } else if (percent < 95) {
            return write(Write.Kind.INCREMENT, "c" + random.nextInt(COUNTERS));
        }
        return write(Write.Kind.DELETE, items.remove(random.nextInt(items.size())));
    }

    private Write create() {
        String id = "i" + writes;
        items.add(id);
        return write(Write.Kind.PUT, id);
    }

    private String hotItem() {
        return "h" + random.nextInt(HOT_ITEMS);
    }

    private Write write(Write.Kind kind, String id) {
        return new Write(kind, id, writes++);
    }
}
