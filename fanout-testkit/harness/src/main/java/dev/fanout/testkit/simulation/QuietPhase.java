// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static dev.fanout.testkit.simulation.QuietApplication.CHILD;
import static dev.fanout.testkit.simulation.QuietApplication.WORKER;

import dev.fanout.ConsumerSpec;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.InstanceSpec;
import dev.fanout.Rebuilds.Option;
import dev.fanout.Settings;
import dev.fanout.Status.Problem;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.simulation.QuietApplication.Call;
import dev.fanout.testkit.simulation.QuietApplication.Symptom;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.stream.Stream;

/**
 * Checks {@link Invariant#VISIBILITY}: one lasting fault holds one piece of work while nothing else happens. A new process
 * must list a problem from the time that docs/reference/recovery.md states until the fault ends, and none once the work is done.
 *
 * <p>The phase has its own database and nodes. The stated times hold for the default settings, and the problems that the
 * random faults leave behind would hide a missing one.
 */
final class QuietPhase {
    /** One seed in this many has the phase. */
    private static final int SEEDS_PER_PHASE = 8;

    private static final Duration LIMIT = Duration.ofSeconds(90);
    private static final Duration LIMIT_WITHOUT_FAILURE = Duration.ofSeconds(330);
    private static final Duration OBSERVED_FOR = Duration.ofSeconds(45);
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(5);
    private static final Duration RECOVERY = Duration.ofMinutes(3);
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(20);

    /** A piece of work, and the call that holds it. */
    enum Work {
        ITEM(Call.HANDLE),
        REQUEUED_ITEM(Call.HANDLE),
        SCHEDULED_ITEM(Call.HANDLE),
        UNCONSUMED_ITEM(Call.HANDLE),
        RECORD(Call.APPLY),
        REQUEUED_RECORD(Call.APPLY),
        SCHEDULED_RECORD(Call.APPLY),
        INSTANCE_RECORD(Call.FILTER),
        REQUEUED_INSTANCE_RECORD(Call.FILTER),
        SCHEDULED_INSTANCE_RECORD(Call.FILTER),
        OUTBOX_ROW(Call.PUBLISH),
        RESET(Call.RESET),
        BACKFILL(Call.APPLY),
        BACKFILL_BESIDE(Call.APPLY),
        COMPARISON(Call.READ),
        DROP(Call.DROP);

        private final Call call;

        Work(Call call) {
            this.call = call;
        }

        /** Only some calls return an outcome. A hang that the engine interrupts cannot be simulated on one thread. */
        List<Symptom> symptoms() {
            return this == UNCONSUMED_ITEM
                    ? List.of(Symptom.EXCEPTION)
                    : switch (call) {
                        case HANDLE -> List.of(Symptom.values());
                        case APPLY -> List.copyOf(EnumSet.complementOf(EnumSet.of(Symptom.HANG)));
                        case FILTER -> List.of(Symptom.EXCEPTION, Symptom.NETWORK_ERROR, Symptom.OUTAGE);
                        default -> List.of(Symptom.EXCEPTION, Symptom.HANG);
                    };
        }

        private boolean isOfQueue() {
            return call == Call.HANDLE || call == Call.FILTER;
        }

        private boolean isScheduled() {
            return this == SCHEDULED_ITEM || this == SCHEDULED_RECORD || this == SCHEDULED_INSTANCE_RECORD;
        }

        private boolean isRetry() {
            return isScheduled()
                    || this == REQUEUED_ITEM
                    || this == REQUEUED_RECORD
                    || this == REQUEUED_INSTANCE_RECORD;
        }
    }

    private final Work work;
    private final Symptom symptom;
    private final ViolationReporter violations;
    private final VirtualPlatform time;
    private final QuietApplication application;

    QuietPhase(long seed, Work work, Symptom symptom, ViolationReporter violations) {
        this.work = work;
        this.symptom = symptom;
        this.violations = violations;
        this.time = VirtualPlatform.seeded(seed);
        this.application = new QuietApplication(time);
    }

    /** Consecutive phases take each piece of work with each of its symptoms in turn. */
    static void runIfSelected(long seed, ViolationReporter violations) {
        if (seed % SEEDS_PER_PHASE == 0) {
            long phase = seed / SEEDS_PER_PHASE;
            Work work = Work.values()[Math.floorMod(phase, Work.values().length)];
            Symptom symptom = work.symptoms()
                    .get(Math.floorMod(
                            phase / Work.values().length, work.symptoms().size()));
            new QuietPhase(seed, work, symptom, violations).run();
        }
    }

    void run() {
        if (work.isRetry()) {
            park();
        }
        Duration[] schedule = work.isScheduled() ? new Duration[] {RETRY_INTERVAL} : new Duration[0];
        List<Fanout<MemoryTransaction>> nodes = Stream.generate(
                        () -> start(application.node(work.isOfQueue(), schedule)))
                .limit(1 + Math.floorMod(time.random(), 2))
                .toList();
        time.pass(POLL_INTERVAL);
        hold(nodes.get(0));
        observe();
        if (work == Work.UNCONSUMED_ITEM) {
            consume(nodes.get(0));
        }
        if (symptom == Symptom.UNKNOWN) {
            // only a newer release knows the event, and a new generation has parked it
            nodes.forEach(Fanout::close);
            Fanout<MemoryTransaction> newer = start(application.node(work.isOfQueue(), schedule));
            newer.children().list().forEach(child -> newer.children().requeue(child.name()));
            nodes = List.of(newer);
        }
        recover(nodes.get(0));
        nodes.forEach(Fanout::close);
    }

    private Fanout<MemoryTransaction> start(FanoutBuilder<MemoryTransaction> builder) {
        Fanout<MemoryTransaction> node = builder.build();
        if (work.isOfQueue()) {
            node.queue(CHILD).register(InstanceSpec.of(WORKER).filter(WORKER));
            if (work != Work.UNCONSUMED_ITEM) {
                consume(node);
            }
        }
        node.start();
        return node;
    }

    private void consume(Fanout<MemoryTransaction> node) {
        node.queue(CHILD).consume(ConsumerSpec.of(item -> application.call(Call.HANDLE)));
    }

    /** Lets an earlier node give up on the event, in seconds instead of the default 15 minutes. */
    private void park() {
        Settings impatient = Settings.defaults().attempts(1).undecidedFor(Duration.ofSeconds(1));
        if (work.call == Call.HANDLE) {
            failManually(application.node(true).settings(impatient));
            return;
        }
        try (Fanout<MemoryTransaction> node =
                start(application.node(work.isOfQueue()).settings(impatient))) {
            application.inject(work.call, Symptom.EXCEPTION);
            application.append(node);
            time.pass(Duration.ofSeconds(10));
        }
    }

    /** A consumer would retry the item for three days. */
    private void failManually(FanoutBuilder<MemoryTransaction> builder) {
        try (Fanout<MemoryTransaction> node = builder.build()) {
            node.queue(CHILD).register(InstanceSpec.of(WORKER).filter(WORKER));
            node.start();
            application.append(node);
            time.pass(Duration.ofSeconds(10));
            node.queue(CHILD).fail(node.queue(CHILD).claim(1, POLL_INTERVAL), "simulated failure");
        }
    }

    private void hold(Fanout<MemoryTransaction> node) {
        switch (work) {
            case RESET, BACKFILL -> rebuild(node);
            case BACKFILL_BESIDE -> rebuild(node, Option.BESIDE);
            case COMPARISON, DROP -> rebuild(node, Option.DRILL);
            case ITEM, UNCONSUMED_ITEM, RECORD, INSTANCE_RECORD, OUTBOX_ROW -> application.append(node);
            default -> requeueUnlessScheduled(node);
        }
        application.inject(work.call, symptom);
    }

    private void rebuild(Fanout<MemoryTransaction> node, Option... options) {
        application.append(node);
        time.pass(POLL_INTERVAL);
        node.rebuilds().start(CHILD, options);
    }

    private void requeueUnlessScheduled(Fanout<MemoryTransaction> node) {
        switch (work) {
            case REQUEUED_ITEM -> node.queue(CHILD).requeue(WORKER);
            case REQUEUED_RECORD -> node.children().requeue(CHILD);
            case REQUEUED_INSTANCE_RECORD -> node.queue(CHILD).parked(WORKER).requeue();
            default -> {}
        }
    }

    private Duration limit() {
        if (work.isRetry()) {
            return Duration.ZERO;
        }
        boolean withoutFailure = work == Work.UNCONSUMED_ITEM
                || (work == Work.ITEM && (symptom == Symptom.RETRY || symptom == Symptom.HANG));
        return withoutFailure ? LIMIT_WITHOUT_FAILURE : LIMIT;
    }

    /** Polls in scheduled tasks, which also run while a call hangs. */
    private void observe() {
        Duration end = limit().plus(OBSERVED_FOR);
        String subject = work == Work.OUTBOX_ROW ? "lane/" : CHILD;
        for (Duration at = limit(); at.compareTo(end) < 0; at = at.plus(POLL_INTERVAL)) {
            Duration elapsed = at;
            time.schedule(at, () -> {
                List<Problem> problems = problems();
                // a healthy rebuild is listed as "rebuilding" too
                if (problems.stream()
                        .noneMatch(problem -> problem.subject().startsWith(subject)
                                && !problem.kind().equals("rebuilding"))) {
                    violated("is not listed after " + elapsed + ": " + problems);
                }
                if (symptom == Symptom.UNKNOWN && problems.stream().anyMatch(ProblemKind::isUndeclared)) {
                    violated("is listed as undeclared after " + elapsed + ": " + problems);
                }
            });
        }
        time.schedule(end, application::heal);
        time.pass(end);
    }

    private void recover(Fanout<MemoryTransaction> node) {
        requeueUnlessScheduled(node);
        for (long poll = 0; poll < RECOVERY.dividedBy(POLL_INTERVAL); poll++) {
            time.pass(POLL_INTERVAL);
            if (application.isDelivered() && problems().isEmpty()) {
                return;
            }
        }
        violated("is undelivered or still listed " + RECOVERY + " after the fault ended: " + problems());
    }

    private List<Problem> problems() {
        try (Fanout<MemoryTransaction> tool = application.process().build()) {
            return tool.inspect().problems(tool.status());
        }
    }

    private void violated(String observation) {
        violations.violated(
                Invariant.VISIBILITY, "in the quiet phase, " + work + " with " + symptom + " " + observation);
    }
}
