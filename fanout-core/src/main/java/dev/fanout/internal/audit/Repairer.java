// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.audit;

import dev.fanout.AuditSource;
import dev.fanout.AuditedStore;
import dev.fanout.AuditedStore.Repair;
import dev.fanout.Audits.Kind;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Payload;
import dev.fanout.internal.ownership.ManagedStore;
import dev.fanout.internal.runtime.FailureText;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.store.AuditRecords.Phase;
import dev.fanout.internal.store.Causes;
import dev.fanout.internal.store.StoredCauses;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Corrects entries that were confirmed just now, within the cap. */
record Repairer(
        AuditContext context,
        Comparison comparison,
        AuditState state,
        @Nullable Target target) {

    private static final SanitizingLogger LOG = SanitizingLogger.of(Repairer.class);
    private static final int MAX_FAILURES = 3;

    /** Returns whether new findings are repaired at once. During a pass they wait, because their number is not known yet. */
    boolean isAutomatic() {
        return state.progress().phase() == Phase.DONE
                && context.audit().settings().repairCap() > 0;
    }

    /** Returns whether all current findings may be repaired. If not, it records why. */
    boolean isAllowed() throws Exception {
        var child = context.audit().child();
        String refusal = null;
        if (!context.audit().canRepair()) {
            refusal = "nothing was repaired, because the store does not implement AuditedStore.repair and canRepair";
        } else if (state.findings() + state.repairedInPass() > state.cap()) {
            refusal = state.findings() + " findings were not repaired, because the cap is " + state.cap() + " per pass"
                    + (state.repairedInPass() == 0
                            ? ""
                            : " and " + state.repairedInPass() + " entries were repaired already");
        } else if (comparison.isSourceEmpty()) {
            refusal = "nothing was repaired, because the source has no rows and the repair would empty the store";
        } else if (child != null) {
            refusal = ManagedStore.refusal(child.projection(), context.store(), child.name())
                    .map(why -> Causes.storable("nothing was repaired: " + why))
                    .orElse(null);
        }
        state.refusal(refusal);
        return refusal == null;
    }

    /** Repairs entries, and clears the findings of those that are right afterwards. */
    void repair(List<Observation> confirmed, int incarnation) throws Exception {
        List<Observation> wrong = confirmed.stream()
                .limit(Math.max(0, state.cap() - state.repairedInPass()))
                .toList();
        Set<AuditedStore.Key> republished = republish(wrong);
        Map<AuditedStore.Key, Observation> written = new LinkedHashMap<>();
        var child = context.audit().child();
        boolean isShared = child != null && ManagedStore.isShared(child.projection(), context.store(), child.name());
        int failures = 0;
        for (Observation one : wrong) {
            if (republished.contains(one.key()) || failures == MAX_FAILURES) {
                continue;
            }
            boolean mayBeForeign = isShared && one.expected().state() == null;
            if (one.kind() == Kind.EXCESS && (mayBeForeign || comparison.mayBelongToAnotherChild(one))) {
                state.refusal("entries of entities that the child does not receive were not removed, because another"
                        + " child or database may own them: give each its own store, or delete them yourself");
                continue;
            }
            try {
                if (comparison.isKeyOfAnotherType(one.key())) {
                    state.refusal("entries were not repaired, because entities of two types have the same key: override"
                            + " AuditedStore.key, and include the type");
                } else if (write(one, incarnation)) {
                    written.put(one.key(), one);
                    state.repairWritten(one.key());
                }
                failures = 0;
            } catch (AuditedTable.Refusal refusal) {
                state.refusal(Causes.storable(String.valueOf(refusal.getMessage())));
            } catch (Exception failure) {
                if (!context.mayCall().getAsBoolean()) {
                    throw failure;
                }
                failures++;
                state.refusal(Causes.storable(
                        StoredCauses.QUOTES_ENTRY + "could not be repaired: " + FailureText.summary(failure)));
            }
        }
        int repaired = 0;
        for (Observation after : comparison.observe(List.copyOf(written.keySet()))) {
            if (readBack(Objects.requireNonNull(written.get(after.key())), after, incarnation)) {
                state.clear(after.key());
                repaired++;
            }
        }
        if (repaired + republished.size() > 0) {
            LOG.info(
                    "audit={} repaired entries={} republished={}",
                    context.audit().name(),
                    repaired,
                    republished.size());
        }
    }

    /** Returns whether an entry is right after its repair. */
    private boolean readBack(Observation before, Observation after, int incarnation) throws Exception {
        // A store without tombstones does not show a deletion between the comparison and the write.
        if (before.kind() == Kind.MISSING && after.kind() == Kind.EXCESS) {
            return write(after, incarnation)
                    && comparison.observe(List.of(after.key())).getFirst().isRight();
        }
        if (after.isSuspect()
                && after.expected().entityVersion() == before.expected().entityVersion()
                && Objects.equals(after.expected().content(), before.expected().content())) {
            state.refusal(StoredCauses.QUOTES_ENTRY + "is still wrong after its repair"
                    + (after.fields().isEmpty() ? "" : ", in " + after.fields().getFirst())
                    + ": make AuditedStore.read return what AuditedStore.repair writes, or override isEquivalent");
        }
        return after.isRight();
    }

    /** Asks the source for new events where a write to the store is impossible, or would leave other children wrong. */
    private Set<AuditedStore.Key> republish(List<Observation> wrong) throws Exception {
        AuditSource source = context.audit().source();
        if (source == null || !source.isPayload()) {
            return Set.of();
        }
        boolean canWrite = comparison.store().canRepair();
        // A new event would bring back an erased entity whose rows remain.
        List<AuditedStore.Key> keys = wrong.stream()
                .filter(one -> !one.expected().isErased())
                .filter(one -> one.expected().unpublished()
                        || (!canWrite && one.expected().state() != null))
                .map(Observation::key)
                .toList();
        List<EntityRef> entities =
                keys.stream().map(key -> Objects.requireNonNull(key.entity())).toList();
        if (entities.isEmpty() || !context.call("AuditSource.republish", () -> source.republish(entities))) {
            return Set.of();
        }
        keys.forEach(state::repairWritten);
        return Set.copyOf(keys);
    }

    private boolean write(Observation one, int incarnation) throws Exception {
        Expected expected = one.expected();
        Event event = expected.event();
        // The event only computes the gate version.
        long gateVersion = expected.state() == null
                ? 0
                : new Event(
                                new UUID(0, 0),
                                expected.state().entity(),
                                expected.version(),
                                "",
                                Payload.of("null", context.config().codec()),
                                Map.of(),
                                Instant.EPOCH,
                                false)
                        .in(incarnation)
                        .gateVersion();
        Repair repair = new Repair(
                one.key(), one.found(), expected.content(), event == null ? null : event.in(incarnation), gateVersion);
        return context.call(
                "AuditedStore.repair",
                () -> (target != null && comparison.store() instanceof AuditedTable table)
                        ? table.repair(repair, redelivery(target, expected, repair.event()))
                        : comparison.store().repair(repair));
    }

    private AuditedTable.@Nullable Redelivery redelivery(Target child, Expected expected, @Nullable Event event) {
        return event == null || event.deleted() || expected.state() == null || expected.unpublished()
                ? null
                : context.projections()
                        .redelivery(
                                child, expected.state(), event, context.audit().followsEvents());
    }
}
