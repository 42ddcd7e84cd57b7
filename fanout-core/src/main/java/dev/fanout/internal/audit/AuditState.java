// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.audit;

import dev.fanout.AuditedStore;
import dev.fanout.Audits.Kind;
import dev.fanout.Audits.Pass;
import dev.fanout.Audits.State;
import dev.fanout.internal.store.AuditRecords;
import dev.fanout.internal.store.AuditRecords.Checkpoint;
import dev.fanout.internal.store.AuditRecords.Confirmed;
import dev.fanout.internal.store.AuditRecords.Control;
import dev.fanout.internal.store.AuditRecords.Counts;
import dev.fanout.internal.store.AuditRecords.Phase;
import dev.fanout.internal.store.AuditRecords.Progress;
import dev.fanout.internal.store.Causes;
import dev.fanout.internal.store.Lease;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Keeps an audit's state between checkpoints, and writes it. Stores a bounded number of findings, and counts the others for each
 * pass.
 */
final class AuditState {

    private static final int STORED_FINDINGS = 10_000;
    private static final long HEARTBEAT = AuditRecords.STOPPED_AFTER.toNanos() / 6;

    private static final String NOTHING_COMPARABLE =
            "the expected content of every entry is unknown: check that the source"
                    + " and AuditedStore.content do not fail, and that the history keeps the newest events";

    private final AuditContext context;
    private final Lease lease;
    private final String name;
    private final Map<String, Confirmed> found = new LinkedHashMap<>();
    private final Set<String> cleared = new LinkedHashSet<>();

    /** The keys whose repair has not been read back yet. */
    private final Set<String> unverified = new HashSet<>();

    private Control control;
    private long readAt;
    private long savedAt = -HEARTBEAT;
    private long stored;
    private Progress progress;
    private @Nullable Pass lastPass;
    private Counts lastUnlisted;
    private long repaired;
    private long repairedInPass;
    private @Nullable String refusal;
    private @Nullable String limitations;
    private @Nullable String error;
    private boolean waiting;
    private boolean removed;
    private boolean nothingComparable;

    /** Loads the audit, and stores it first if it is new. */
    AuditState(AuditContext context, Lease lease) {
        this.context = context;
        this.lease = lease;
        this.name = context.audit().name();
        context.records().create(name, context.audit().child() == null, maxAge(context.audit()));
        this.control = context.records().control(name).orElseThrow();
        this.readAt = context.now();
        this.stored = control.stored();
        Checkpoint checkpoint = control.checkpoint();
        this.progress = checkpoint.progress();
        this.lastPass = checkpoint.lastPass();
        this.lastUnlisted = checkpoint.lastUnlisted();
        this.repaired = checkpoint.repaired();
        this.repairedInPass = progress.repaired();
        this.refusal = checkpoint.repairRefusal();
        this.limitations = context.audit().settings().allowsPartial() ? null : checkpoint.limitations();
        this.nothingComparable = NOTHING_COMPARABLE.equals(checkpoint.error());
    }

    private static Duration maxAge(AuditDefinition audit) {
        return audit.settings().interval().plus(audit.settings().overdueAfter());
    }

    Progress progress() {
        return progress;
    }

    /** Returns whether an operator has removed the audit, which makes this instance obsolete. */
    boolean isRemoved() {
        return removed;
    }

    /** Returns whether a pass must start now, also in place of a running one. */
    boolean isPassDue(String epoch) {
        if (control.requestedPass() > progress.pass() || !progress.epoch().equals(epoch)) {
            return true;
        }
        Duration pause =
                context.audit().settings().interval().plusNanos(context.audit().tick());
        return progress.phase() == Phase.DONE
                && (lastPass == null
                        || !databaseTime().isBefore(lastPass.completedAt().plus(pause)));
    }

    /** Returns whether an operator has requested the current pass. */
    boolean isPassRequested() {
        return control.requestedPass() == progress.pass();
    }

    /** MUST be saved before the pass reads anything, so that a later request gets a higher number. */
    void startPass(String epoch) {
        long number = Math.max(progress.pass() + 1, control.requestedPass());
        // Findings without stored keys cannot be rechecked, and their number says nothing about a rebuilt store.
        lastUnlisted = progress.epoch().equals(epoch) ? lastUnlisted.max(progress.unlisted()) : Counts.NONE;
        if (number == control.requestedPass() && control.requestedCap() > 0) {
            refusal = null;
        }
        repairedInPass = 0;
        progress = new Progress(number, epoch, databaseTime(), Phase.EXPECTED, null, 0, 0, Counts.NONE, 0);
    }

    /** Moves the pass behind entries that are all judged. */
    void advance(Phase phase, @Nullable String position, long checked, long skipped, Counts unlisted) {
        progress = progressAt(
                phase,
                position,
                progress.checked() + checked,
                progress.skipped() + skipped,
                progress.unlisted().plus(unlisted));
        if (phase == Phase.RECHECK) {
            lastUnlisted = progress.unlisted();
        }
    }

    void completePass() {
        lastPass =
                new Pass(progress.pass(), progress.startedAt(), databaseTime(), progress.checked(), progress.skipped());
        progress = progressAt(Phase.DONE, null, 0, 0, Counts.NONE);
    }

    private Progress progressAt(Phase phase, @Nullable String position, long checked, long skipped, Counts unlisted) {
        return new Progress(
                progress.pass(),
                progress.epoch(),
                progress.startedAt(),
                phase,
                position,
                checked,
                skipped,
                unlisted,
                repairedInPass);
    }

    /** Returns how many entries may be repaired from the start of this pass to the start of the next. */
    int cap() {
        boolean isRequested =
                control.requestedCap() > 0 && control.requestedPass() > (lastPass == null ? 0 : lastPass.number());
        return isRequested ? control.requestedCap() : context.audit().settings().repairCap();
    }

    long repairedInPass() {
        return repairedInPass;
    }

    long storedFindings() {
        return stored;
    }

    long findings() {
        return stored + lastUnlisted.max(progress.unlisted()).total();
    }

    /** Records findings, and returns the keys of those that exceed the limit and are not stored. */
    Set<String> confirm(List<Observation> wrong) {
        if (wrong.isEmpty()) {
            return new HashSet<>();
        }
        Set<String> known = context.records()
                .storedAmong(name, wrong.stream().map(one -> one.key().id()).toList());
        Set<String> unlisted = new HashSet<>();
        for (Observation one : wrong) {
            String key = one.key().id();
            Kind kind = Objects.requireNonNull(one.kind());
            // An edit can remove what names an entry's entity. A repair must then rewrite the entry, not remove it.
            if (one.key().entity() == null
                    && (found.containsKey(key) || (known.contains(key) && !cleared.contains(key)))) {
                continue;
            }
            if (!known.contains(key) && !found.containsKey(key)) {
                if (stored >= Math.max(STORED_FINDINGS, cap())) {
                    unlisted.add(key);
                    continue;
                }
                stored++;
                lastUnlisted = lastUnlisted.plus(kind, -1);
            }
            cleared.remove(key);
            unverified.remove(key);
            found.put(
                    key,
                    new Confirmed(one.key(), kind, one.fields(), one.expected().entityVersion()));
        }
        return unlisted;
    }

    /** Removes the finding of an entry that is right, if it has one. */
    void clear(AuditedStore.Key key) {
        if (unverified.remove(key.id())) {
            repaired++;
        }
        found.remove(key.id());
        if (stored > 0) {
            cleared.add(key.id());
        }
    }

    /** Charges a write to the cap. The entry counts as repaired once {@link #clear} reports it right. */
    void repairWritten(AuditedStore.Key key) {
        unverified.add(key.id());
        repairedInPass++;
    }

    void refusal(@Nullable String why) {
        refusal = why;
    }

    void limitations(List<String> descriptions) {
        limitations = descriptions.isEmpty() ? null : Causes.storable(String.join("; ", descriptions));
    }

    /** Records whether a pass had entries, but no expected content for any. The audit then fails until a pass has one. */
    void nothingComparable(boolean nothing) {
        nothingComparable = nothing;
    }

    void condition(boolean isWaiting, @Nullable String failure) {
        waiting = isWaiting;
        error = failure == null && nothingComparable && !isWaiting ? NOTHING_COMPARABLE : failure;
    }

    boolean hasUnsavedFindings() {
        return !found.isEmpty() || !cleared.isEmpty();
    }

    /** Writes what has changed, or a heartbeat if one is due. Then reads the requests and the number of findings. */
    void sync() {
        if (hasUnsavedFindings()
                || !checkpoint().equals(control.checkpoint())
                || context.now() - savedAt >= HEARTBEAT) {
            context.records().save(lease, name, checkpoint(), found.values(), cleared);
            savedAt = context.now();
            found.clear();
            cleared.clear();
        }
        Optional<Control> read = context.records().control(name);
        removed = read.isEmpty();
        control = read.orElse(control);
        readAt = context.now();
        stored = control.stored();
        if (findings() == 0) {
            refusal = null;
        }
    }

    private Checkpoint checkpoint() {
        State active = progress.phase() == Phase.DONE ? State.IDLE : State.RUNNING;
        State healthy = waiting ? State.WAITING : active;
        return new Checkpoint(
                context.audit().child() == null,
                context.audit().canRepair(),
                error != null ? State.FAILING : healthy,
                progressAt(
                        progress.phase(),
                        progress.position(),
                        progress.checked(),
                        progress.skipped(),
                        progress.unlisted()),
                lastPass,
                lastUnlisted,
                repaired,
                Duration.ofMillis(maxAge(context.audit()).toMillis()),
                error,
                refusal,
                limitations);
    }

    /** Has the database's precision, so that a stored checkpoint equals the one that was written. */
    private Instant databaseTime() {
        return control.now().plusNanos((context.now() - readAt) / 1_000 * 1_000);
    }
}
