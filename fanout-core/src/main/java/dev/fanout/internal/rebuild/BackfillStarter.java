// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.ChildSpec;
import dev.fanout.Rebuild;
import dev.fanout.StartRefusedException;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.internal.store.AttachmentEpochs;
import dev.fanout.internal.store.Inclusions;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.RebuildRecords;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.topology.DeclarationMapper;
import dev.fanout.internal.topology.UpstreamChain;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Puts inclusions into effect that had to wait, and starts the backfill of each new {@link ChildSpec#fromHistory()} child. Every
 * node that declares either runs it, and the store lets one of them succeed. It also runs the {@link GainChecker}.
 *
 * @param <T> the store's transaction handle
 */
public final class BackfillStarter<T> implements Worker {

    private static final Duration RETRY = Duration.ofSeconds(1);
    private static final Duration REPORT_AFTER = Duration.ofSeconds(3);
    private static final Duration REPORT_FOR = Duration.ofSeconds(10);

    /** Another process can add a gain, which the layout does not show. */
    private static final Duration CHECK_EVERY = Duration.ofSeconds(10);

    /** Keeps the search of a long history from occupying a core of the database. */
    private static final Duration BETWEEN_BATCHES = Duration.ofMillis(100);

    private final RebuildPlanner<T> planner;
    private final GainChecker<T> gains;
    private final Storage<T> store;
    private final boolean includes;
    private volatile boolean signalled;
    private volatile @Nullable Layout checked;
    private Set<String> reported = Set.of();
    private long waitingSince;
    private boolean waits;

    public BackfillStarter(RebuildPlanner<T> planner) {
        this.planner = planner;
        this.gains = new GainChecker<>(planner);
        this.store = planner.store();
        this.includes = planner.engineConfig().streams().stream()
                .anyMatch(stream -> !stream.included().isEmpty());
    }

    /** Returns whether a surveyed layout calls for a step. The worker then repeats it for as long as anything waits. */
    public boolean isDue(Layout layout) {
        boolean isFirst = !signalled;
        signalled = true;
        boolean mayHaveGained = checksGains() && !layout.equals(checked);
        checked = mayHaveGained ? layout : checked;
        return (includes && isFirst) || mayHaveGained || !awaiting(layout).isEmpty();
    }

    private boolean checksGains() {
        return planner.childRegistry().all().stream().anyMatch(gains::checks);
    }

    private List<Attachment> awaiting(Layout layout) {
        return layout.attachments().stream()
                .filter(child -> Inclusions.isAwaiting(child)
                        && !child.paused()
                        && planner.childRegistry()
                                .find(child.child())
                                .filter(spec -> DeclarationMapper.matches(spec, child, layout))
                                .isPresent())
                .toList();
    }

    @Override
    public NextStep step() {
        Inclusions inclusions = store.inclusions();
        Set<Integer> pending = inclusions.activate(planner.childRegistry().all().stream()
                .filter(gains::checks)
                .map(ChildSpec::name)
                .collect(Collectors.toSet()));
        Layout layout = store.leases().survey().layout();
        Map<String, String> causes = new HashMap<>();
        for (Attachment child : awaiting(layout)) {
            try {
                backfill(inclusions, child, layout);
            } catch (StartRefusedException notYet) {
                causes.put(child.child(), String.valueOf(notYet.getMessage()));
            }
        }
        pending.stream()
                .flatMap(no -> layout.stream(no).stream())
                .forEach(stream -> causes.putIfAbsent(
                        stream.name(),
                        "stream '" + stream.name() + "' gets the events that it includes only once its rebuilds"
                                + " have ended. Its handlers without fromHistory() then need a rebuild"));
        report(causes);
        if (gains.step(layout)) {
            return NextStep.after(BETWEEN_BATCHES);
        }
        NextStep idle = checksGains() ? NextStep.idleFor(CHECK_EVERY) : NextStep.ON_SIGNAL;
        return causes.isEmpty() ? idle : NextStep.after(RETRY);
    }

    private void backfill(Inclusions inclusions, Attachment child, Layout layout) {
        String name = child.child();
        ChildSpec<T> spec = planner.childRegistry().find(name).orElseThrow();
        UpstreamChain.requireComplete(spec, planner.engineConfig(), planner.childRegistry(), layout);
        if (IntStream.range(0, layout.stream(child.stream()).orElseThrow().partitions())
                .anyMatch(at -> store.cursors().cursor(child, at).counts().sum() > 0)) {
            throw StartRefusedException.of(
                    "an earlier release has delivered events to handler '" + name + "', which its history would repeat",
                    "run `fanout rebuild " + name + "`");
        }
        String epoch = AttachmentEpochs.historyBackfill(DeclarationMapper.epoch(store.platform()));
        inclusions.backfill(new RebuildRecords.Order(name, Rebuild.Form.IN_PLACE, false, false, epoch), child.no());
        planner.expectOrder(name);
    }

    private void report(Map<String, String> causes) {
        long now = store.platform().nanoTime();
        waitingSince = waits ? waitingSince : now;
        waits = !causes.isEmpty();
        Map<String, String> lasting = now - waitingSince < REPORT_AFTER.toNanos() ? Map.of() : causes;
        reported.stream()
                .filter(subject -> !lasting.containsKey(subject))
                .forEach(subject -> store.lag().resolve(ProblemKind.BACKFILL_WAITING.id(), subject));
        reported = lasting.keySet();
        lasting.forEach((subject, cause) -> store.lag()
                .report(
                        ProblemKind.BACKFILL_WAITING.problem(
                                subject,
                                cause,
                                "Finish the rollout and the running rebuilds. If the cause names a command, run it."),
                        REPORT_FOR));
    }

    @Override
    public String name() {
        return "backfill-starter";
    }
}
