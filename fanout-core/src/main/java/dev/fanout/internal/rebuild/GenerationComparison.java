// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.EntityRef;
import dev.fanout.Inspectable;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.store.History.Numbered;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StoredCauses;
import dev.fanout.internal.store.StreamPartition;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Compares a drill's generation with the serving one, entity by entity, while both keep applying events.
 * <p>An entity that differs is checked up to 10 more times. It counts only if none of its events is in transit to
 * either generation; otherwise the result is inconclusive and the entity is omitted. An entity that the serving child
 * has parked is known to be behind, and does not count either.
 * <p>A child that replays in append order may join entities, so an event can change any entity of its tenant. The checks
 * wait for the drill's generation to catch up. If it cannot, as behind a failing event, the findings say so.
 */
public final class GenerationComparison {

    private static final SanitizingLogger LOG = SanitizingLogger.of(GenerationComparison.class);
    private static final int PAGE = 500;
    private static final int MAX_RECHECKS = 10;
    private static final int MAX_WAITS = 500;
    private static final int MAX_LISTED = 20;
    private static final int BYTES = 1 << 20;

    private final Storage<?> store;
    private final Attachment serving;
    private final Attachment shadow;
    private final int partitions;
    private final long lastEntity;
    private final Replay replay;

    /** The positions of the serving cursors when the comparison began. */
    private final long[] began;

    private final Inspectable<?> generations;

    private final List<Numbered> suspects = new ArrayList<>();
    private final List<EntityRef> differing = new ArrayList<>();
    private long next;
    private long compared;
    private int rechecks;
    private int waits;
    private boolean inTransit;

    /** How the drill's generation was filled. */
    public enum Replay {
        BY_ENTITY,
        IN_APPEND_ORDER,
        /** By entity, although the child may rely on the append order. */
        UNORDERED
    }

    /**
     * Creates a comparison.
     *
     * @param serving the attachment of the serving generation
     * @param shadow the attachment of the drill's generation
     * @param older the last entity to skip: the child was attached too late to get all events of entities up to this
     *     number
     * @param lastEntity the last entity to compare
     */
    public GenerationComparison(
            Storage<?> store,
            Attachment serving,
            Attachment shadow,
            int partitions,
            long older,
            long lastEntity,
            Replay replay,
            Inspectable<?> generations) {
        this.store = store;
        this.partitions = partitions;
        this.serving = serving;
        this.shadow = shadow;
        this.next = older + 1;
        this.lastEntity = lastEntity;
        this.replay = replay;
        this.began = IntStream.range(0, partitions)
                .mapToLong(at -> position(serving, at))
                .toArray();
        this.generations = generations;
    }

    /** Compares one page, or rechecks the differences. Returns whether the comparison is complete. */
    boolean compareNext() throws Exception {
        if (next <= lastEntity) {
            List<Numbered> page = store.history().entities(next, lastEntity, PAGE);
            for (Numbered one : page) {
                if (!isSame(one.entity())) {
                    suspects.add(one);
                }
            }
            compared += page.size();
            next = page.size() < PAGE ? lastEntity + 1 : page.getLast().no() + 1;
            return false;
        }
        if (replay == Replay.IN_APPEND_ORDER
                && !suspects.isEmpty()
                && waits++ < MAX_WAITS
                && IntStream.range(0, partitions).anyMatch(at -> position(shadow, at) < began[at])) {
            return false;
        }
        for (Numbered one : List.copyOf(suspects)) {
            if (isSame(one.entity())) {
                suspects.remove(one);
            }
        }
        if (++rechecks >= MAX_RECHECKS && !suspects.isEmpty()) {
            decide();
        }
        return suspects.isEmpty();
    }

    /**
     * MUST read the cursors first and the log last, so that the log shows every event delivered to either generation in
     * between.
     */
    private void decide() throws Exception {
        long[] from = IntStream.range(0, partitions)
                .mapToLong(at -> Math.min(position(serving, at), position(shadow, at)))
                .toArray();
        Map<Long, EntityRef> unequal = new LinkedHashMap<>();
        for (Numbered one : suspects) {
            if (!store.cursors().gate(serving, one.entity()).parked() && !isSame(one.entity())) {
                unequal.put(one.no(), one.entity());
            }
        }
        int all = unequal.size();
        for (int at = 0; at < partitions; at++) {
            removeMoving(unequal.keySet(), new StreamPartition(serving.stream(), at), from[at]);
        }
        if (all > unequal.size()) {
            LOG.warn(
                    "the drill of child={} leaves out {} of {} entities, whose events are still being delivered",
                    serving.child(),
                    all - unequal.size(),
                    compared);
        }
        compared -= all - unequal.size();
        differing.addAll(unequal.values());
        suspects.clear();
    }

    private void removeMoving(Set<Long> entities, StreamPartition partition, long from) {
        List<LogRecord> due =
                store.log().read(partition, from, PAGE, BYTES, serving.delay()).records();
        while (!due.isEmpty() && !entities.isEmpty()) {
            due.forEach(record -> entities.remove(record.entityNo()));
            inTransit = true;
            long position = due.getLast().position() + 1;
            due = store.log()
                    .read(partition, position, PAGE, BYTES, serving.delay())
                    .records();
        }
    }

    private long position(Attachment attachment, int partition) {
        return store.cursors().cursor(attachment, partition).position();
    }

    private boolean isSame(EntityRef entity) throws Exception {
        return Objects.equals(
                generations.read(serving.generation(), entity), generations.read(shadow.generation(), entity));
    }

    /** Describes the differences; empty if there are none. */
    Optional<String> found() {
        if (differing.isEmpty()) {
            return Optional.empty();
        }
        String names =
                differing.stream().limit(MAX_LISTED).map(EntityRef::toString).collect(Collectors.joining(", "));
        String caveat = "";
        if (replay == Replay.UNORDERED) {
            caveat = "; if the projection joins entities, the order of the replay may be the cause";
        } else if (replay == Replay.IN_APPEND_ORDER && inTransit) {
            caveat = "; if the projection joins entities, events that are still being delivered may be the cause";
        } else if (replay == Replay.IN_APPEND_ORDER) {
            caveat =
                    "; if the projection joins entities, overlapping transactions may be the cause, because a replay can swap them";
        }
        return Optional.of(String.format(
                Locale.ROOT,
                StoredCauses.DRILL_FINDINGS + " from their history: %s%s%s",
                differing.size(),
                compared,
                names,
                differing.size() > MAX_LISTED ? ", .." : "",
                caveat));
    }
}
