// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import dev.fanout.FanoutException;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Leases.Held;
import dev.fanout.internal.store.Leases.Node;
import dev.fanout.internal.store.Leases.Survey;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Promotions;
import dev.fanout.internal.store.Promotions.Witness;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Collects this node's part of the proof that a promoted standby has every event that a child received, and reports it when the
 * next incarnation has begun. Only the reconciler calls it.
 *
 * <p>Every node that could run the child must report, not only the owners that the new primary knows: it may have lost a
 * takeover. A process that restarts has no evidence, so the child then stays marked.
 *
 * <p>The proof has one known gap. The nodes wrongly remove a child's rebuild mark if another node joined only in the lost
 * commits, delivered events before any surviving node saw it, and then died. Only an audit of the store finds that.
 */
public final class PromotionWitness {

    private static final SanitizingLogger LOG = SanitizingLogger.of(PromotionWitness.class);
    private static final Set<String> IN_DATABASE = Set.of("TRANSACTIONAL", "STREAM", "QUEUE");

    private record Report(Witness witness, int attachment, ChildEvidence evidence) {}

    private final @Nullable Promotions promotions;
    private final Map<Integer, ChildEvidence> children = new HashMap<>();
    private final Set<Integer> seenAttachments = new HashSet<>();
    private final Map<Lease, ChildEvidence> workers = new HashMap<>();
    private final List<Report> pending = new ArrayList<>();
    private Witness witness = new Witness(-1, -1, Set.of(), Set.of());
    private long heartbeat;

    public PromotionWitness(@Nullable Promotions promotions) {
        this.promotions = promotions;
    }

    /** Returns the consumer to which a new worker MUST pass the records that it reads, before it delivers them. */
    public Consumer<List<LogRecord>> begin(Lease lease, Resource.PartitionResource<?> resource) {
        ChildEvidence evidence = children.get(resource.attachment().no());
        if (evidence == null) {
            return records -> {};
        }
        workers.put(lease, evidence);
        return records -> evidence.read(resource.partition().partition(), records);
    }

    public void ended(Lease lease) {
        workers.remove(lease);
    }

    /** Records a survey, and reports on the children whose workers of the previous incarnation have ended. */
    public void onSurvey(Survey survey, List<Node> alive, long self) {
        if (promotions == null || survey.incarnation().over()) {
            return;
        }
        if (survey.incarnation().no() != witness.incarnation()) {
            children.forEach((attachment, evidence) -> pending.add(new Report(witness, attachment, evidence)));
            children.clear();
            seenAttachments.clear();
            heartbeat = -1;
        }
        recordNodes(survey, alive, self);
        recordChildren(survey);
        for (Report report : List.copyOf(pending)) {
            if (!workers.containsValue(report.evidence())) {
                send(promotions, report);
            }
        }
    }

    private void send(Promotions store, Report report) {
        try {
            if (store.report(report.witness(), report.evidence().of(report.attachment()))) {
                LOG.info("attachment={} lost nothing in the promotion, and needs no rebuild", report.attachment());
            }
            pending.remove(report);
        } catch (FanoutException failure) {
            // MUST NOT fail the pass, which starts the new workers. The next pass tries again.
            LOG.debug("attachment={} could not be compared with the new primary", report.attachment(), failure);
        }
    }

    /** A survey may come from a lagging standby. Only one with a new heartbeat of this node shows that others are gone. */
    private void recordNodes(Survey survey, List<Node> alive, long self) {
        Set<Long> live = alive.stream().map(Node::no).collect(Collectors.toCollection(HashSet::new));
        Map<Long, Long> heartbeats = survey.nodes().stream().collect(Collectors.toMap(Node::no, Node::heartbeat));
        long own = heartbeats.getOrDefault(self, -1L);
        if (self != witness.node() || own > heartbeat) {
            heartbeat = own;
        } else {
            live.addAll(witness.alive());
        }
        Set<Long> dead = new HashSet<>(heartbeats.keySet());
        dead.removeAll(live);
        witness = new Witness(self, survey.incarnation().no(), live, dead);
    }

    private void recordChildren(Survey survey) {
        Map<String, Long> tokens = survey.leases().stream()
                .collect(Collectors.toMap(
                        held -> held.resource().substring(0, held.resource().lastIndexOf('/') + 1),
                        Held::token,
                        Long::sum));
        Set<Integer> attached = new HashSet<>();
        for (Attachment child : survey.layout().attachments()) {
            attached.add(child.no());
            // An ended attachment can reappear on a standby. Its evidence is gone, and MUST NOT start empty.
            if (!IN_DATABASE.contains(child.kind()) && seenAttachments.add(child.no())) {
                children.put(child.no(), new ChildEvidence());
            }
            ChildEvidence evidence = children.get(child.no());
            if (evidence != null) {
                evidence.surveyed(child.child(), tokens.getOrDefault("child/" + child.child() + "/", 0L));
            }
        }
        children.keySet().retainAll(attached);
    }
}
