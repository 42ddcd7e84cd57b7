// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.audit;

import dev.fanout.AuditSource;
import dev.fanout.AuditedStore;
import dev.fanout.EntityRef;
import dev.fanout.internal.store.Leases;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Turns differences into findings, or drops them.
 *
 * <p>A suspect waits until the source has published its changes, then until the child has examined those events, and then for the
 * grace period. It is confirmed if neither side has changed meanwhile. If one has, it starts again, and after three attempts it is
 * skipped. Suspects hold no content, and are not stored: after a restart the pass reads their pages again.
 */
final class Suspects {

    /** The number of suspects at which the pass waits. */
    static final int CAPACITY = 10_000;

    private static final int ATTEMPTS = 3;
    private static final int REPAIRS_PER_STEP = 100;
    private static final long NOT_YET = -1;

    private static final class Suspect {
        private final AuditedStore.Key key;
        private @Nullable Segment segment;
        private boolean repair;
        private int attempts;
        private long digest;
        private boolean needsCatchUp;
        private int checksLeft;
        private long seenAt;
        private long publishedAt;
        private long dueAt;

        Suspect(AuditedStore.Key key) {
            this.key = key;
        }
    }

    private final AuditContext context;
    private final Comparison comparison;
    private final AuditState state;
    private final Repairer repairer;
    private final @Nullable Target target;
    private final @Nullable CatchUpTracker catchUp;
    private final Map<String, Suspect> byKey = new LinkedHashMap<>();

    /** Without an entity's version, a value that changes and changes back can look unchanged. More checks make that unlikely. */
    private final int checks;

    Suspects(
            AuditContext context, Comparison comparison, AuditState state, Repairer repairer, @Nullable Target target) {
        this.context = context;
        this.comparison = comparison;
        this.state = state;
        this.repairer = repairer;
        this.target = target;
        this.catchUp = target == null ? null : new CatchUpTracker(context, target);
        this.checks = context.audit().followsEvents() ? 1 : 3;
    }

    int size() {
        return byKey.size();
    }

    boolean contains(AuditedStore.Key key) {
        return byKey.containsKey(key.id());
    }

    /**
     * Takes the results of a comparison, and returns the number of rows that judging them will read.
     *
     * @param segment counts the results; null outside a pass
     * @param repair whether to repair those that are confirmed
     */
    int add(List<Observation> observations, @Nullable Segment segment, boolean repair) {
        long now = context.now();
        int rows = 0;
        for (Observation one : observations) {
            if (one.isRight()) {
                state.clear(one.key());
            } else if (one.isSuspect()) {
                Suspect suspect = byKey.computeIfAbsent(one.key().id(), id -> new Suspect(one.key()));
                if (suspect.attempts == 0) {
                    restart(suspect, one, now);
                    rows += checks;
                }
                suspect.repair |= repair;
                if (segment != null && suspect.segment == null) {
                    suspect.segment = segment;
                    segment.openSuspects++;
                }
            } else if (segment != null) {
                segment.skipped++;
            }
        }
        return rows;
    }

    /** Detaches the suspects from a pass that was replaced. */
    void leavePass() {
        for (Suspect suspect : byKey.values()) {
            suspect.segment = null;
            suspect.repair = false;
        }
    }

    private void restart(Suspect suspect, Observation seen, long now) {
        suspect.attempts++;
        suspect.digest = seen.digest();
        // An entry from a source's content may depend on the events of other entities, so its own gate proves nothing.
        suspect.needsCatchUp =
                !(context.audit().followsEvents() && seen.expected().isApplied());
        suspect.checksLeft = checks;
        suspect.seenAt = now;
        suspect.publishedAt = context.audit().source() == null || suspect.key.entity() == null ? now : NOT_YET;
        suspect.dueAt = NOT_YET;
    }

    /** Advances the waiting suspects and checks one batch of the due ones. Returns whether more are due. */
    boolean step() throws Exception {
        awaitSource();
        awaitChild();
        long now = context.now();
        boolean repairs = repairer.isAutomatic() || byKey.values().stream().anyMatch(suspect -> suspect.repair);
        int limit = Math.min(comparison.batchSize(), repairs ? REPAIRS_PER_STEP : Comparison.BATCH);
        List<AuditedStore.Key> due = byKey.values().stream()
                .filter(suspect -> suspect.dueAt != NOT_YET && suspect.dueAt <= now)
                .limit(limit)
                .map(suspect -> suspect.key)
                .toList();
        if (!due.isEmpty()) {
            check(due);
        }
        return due.size() == limit;
    }

    /** Asks for the older half of the waiting time first, because a busy source always has changes younger than the newest suspect. */
    private void awaitSource() throws Exception {
        AuditSource source = context.audit().source();
        List<Suspect> waiting = byKey.values().stream()
                .filter(suspect -> suspect.publishedAt == NOT_YET)
                .sorted(Comparator.comparingLong(suspect -> suspect.seenAt))
                .toList();
        int from = 0;
        while (source != null && from < waiting.size()) {
            long now = context.now();
            long middle = (waiting.get(from).seenAt + now) / 2;
            int to = from + 1;
            while (to < waiting.size() && to - from < Comparison.BATCH && waiting.get(to).seenAt <= middle) {
                to++;
            }
            List<Suspect> group = waiting.subList(from, to);
            List<EntityRef> entities = group.stream()
                    .map(suspect -> Objects.requireNonNull(suspect.key.entity()))
                    .distinct()
                    .toList();
            Duration age = Duration.ofNanos(now - waiting.get(to - 1).seenAt);
            Set<EntityRef> pending = context.call("AuditSource.pending", () -> source.pending(entities, age));
            for (Suspect suspect : group) {
                if (!pending.contains(suspect.key.entity())) {
                    suspect.publishedAt = context.now();
                } else if (now - suspect.seenAt > context.audit().patience()) {
                    skip(suspect);
                }
            }
            from = to;
        }
    }

    private void awaitChild() {
        List<Suspect> waiting = byKey.values().stream()
                .filter(suspect -> suspect.publishedAt != NOT_YET && suspect.dueAt == NOT_YET)
                .toList();
        boolean stalled = false;
        if (catchUp != null && waiting.stream().anyMatch(suspect -> !isCaughtUp(suspect))) {
            catchUp.poll();
            stalled = catchUp.isStalled();
        }
        for (Suspect suspect : waiting) {
            if (isCaughtUp(suspect)) {
                scheduleCheck(suspect);
            } else if (stalled) {
                skip(suspect);
            }
        }
    }

    private boolean isCaughtUp(Suspect suspect) {
        return catchUp == null || !suspect.needsCatchUp || catchUp.hasPassed(suspect.publishedAt);
    }

    private void scheduleCheck(Suspect suspect) {
        suspect.dueAt = context.now() + context.audit().settings().grace().toNanos() / checks + 1;
    }

    private void check(List<AuditedStore.Key> due) throws Exception {
        List<Observation> observations = comparison.observe(due);
        long now = context.now();
        List<Observation> confirmed = new ArrayList<>();
        for (Observation one : observations) {
            Suspect suspect = suspectOf(one);
            if (one.isRight()) {
                state.clear(one.key());
                close(suspect);
            } else if (!one.isSuspect() || (one.digest() != suspect.digest && suspect.attempts == ATTEMPTS)) {
                skip(suspect);
            } else if (one.digest() != suspect.digest) {
                restart(suspect, one, now);
            } else if (suspect.checksLeft > 1) {
                suspect.checksLeft--;
                scheduleCheck(suspect);
            } else {
                confirmed.add(one);
            }
        }
        if (!confirmed.isEmpty()) {
            confirm(confirmed);
        }
    }

    private void confirm(List<Observation> confirmed) throws Exception {
        int incarnation = 0;
        if (target != null) {
            // MUST follow the comparison: the node's layout may not show yet that a rebuild has emptied the store.
            Leases.Survey survey = context.store().leases().survey();
            String epoch = Target.epoch(target.child());
            if (survey.incarnation().over()
                    || Target.auditable(survey.layout(), context.audit().name())
                            .filter(child -> Target.epoch(child).equals(epoch))
                            .isEmpty()) {
                confirmed.forEach(one -> scheduleCheck(suspectOf(one)));
                return;
            }
            incarnation = survey.incarnation().no();
        }
        Set<String> unlisted = state.confirm(confirmed);
        boolean repairAll = repairer.isAutomatic() && repairer.isAllowed();
        List<Observation> toRepair = new ArrayList<>();
        for (Observation one : confirmed) {
            Suspect suspect = suspectOf(one);
            if (suspect.segment != null && unlisted.contains(one.key().id())) {
                suspect.segment.unlisted = suspect.segment.unlisted.plus(Objects.requireNonNull(one.kind()), 1);
            }
            if (repairAll || suspect.repair) {
                toRepair.add(one);
            } else {
                close(suspect);
            }
        }
        try {
            repairer.repair(toRepair, incarnation);
        } finally {
            // After a stop they stay open. Otherwise the pass would end without the remaining repairs.
            if (context.mayCall().getAsBoolean()) {
                toRepair.forEach(one -> close(suspectOf(one)));
            }
        }
    }

    private Suspect suspectOf(Observation observation) {
        return Objects.requireNonNull(byKey.get(observation.key().id()));
    }

    private void skip(Suspect suspect) {
        if (suspect.segment != null) {
            suspect.segment.skipped++;
        }
        close(suspect);
    }

    private void close(Suspect suspect) {
        byKey.remove(suspect.key.id());
        if (suspect.segment != null) {
            suspect.segment.openSuspects--;
        }
    }
}
