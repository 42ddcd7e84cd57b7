// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.EntityRef;
import dev.fanout.internal.runtime.SafeLogger;
import dev.fanout.spi.Cursors;
import dev.fanout.spi.History;
import dev.fanout.spi.History.Numbered;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.Log;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.Store;
import dev.fanout.spi.StreamPartition;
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
 * Holds a copy of a derived store against the one that serves, entity by entity, while both go on. What differs is looked at again
 * for a while. It counts if no event of the entity is on its way to either; otherwise nobody can tell, and it is left out. What the child has
 * set aside it is known to lack, so that a copy which could take it is no difference.
 */
public final class GenerationComparison {

    private static final SafeLogger LOG = SafeLogger.of(GenerationComparison.class);
    private static final int PAGE = 500;
    private static final int LOOKS = 10;
    private static final int NAMED = 20;
    private static final int BYTES = 1 << 20;

    private final History history;
    private final Log log;
    private final Cursors<?> cursors;
    private final Attachment serving;
    private final Attachment copy;
    private final int partitions;
    private final long lastEntity;
    private final Reader reader;

    private final List<Numbered> doubtful = new ArrayList<>();
    private final List<EntityRef> differing = new ArrayList<>();
    private long next;
    private long compared;
    private int looks;

    /** Reads copies of the store. */
    @FunctionalInterface
    public interface Reader {

        /**
         * Reads what a copy holds.
         *
         * @param generation which copy
         * @param entity which entity
         * @return anything that can be compared
         * @throws Exception if it can't be read
         */
        Optional<?> read(int generation, EntityRef entity) throws Exception;
    }

    /**
     * Begins.
     *
     * @param store where entities, gates and cursors are
     * @param serving what fills the copy that serves
     * @param copy what fills the other one
     * @param partitions how many their stream has
     * @param older the last entity that is not compared: the child never was to have all events of those up to it
     * @param lastEntity the last entity to compare
     * @param reader reads both
     */
    public GenerationComparison(
            Store<?> store,
            Attachment serving,
            Attachment copy,
            int partitions,
            long older,
            long lastEntity,
            Reader reader) {
        this.history = store.history();
        this.log = store.log();
        this.cursors = store.cursors();
        this.partitions = partitions;
        this.serving = serving;
        this.copy = copy;
        this.next = older + 1;
        this.lastEntity = lastEntity;
        this.reader = reader;
    }

    /** Does a page. Returns whether all of it is decided. */
    boolean look() throws Exception {
        if (next <= lastEntity) {
            List<Numbered> page = history.entities(next, lastEntity, PAGE);
            for (Numbered one : page) {
                if (!isSame(one.entity())) {
                    doubtful.add(one);
                }
            }
            compared += page.size();
            next = page.size() < PAGE
                    ? lastEntity + 1
                    : page.get(page.size() - 1).no() + 1;
            return false;
        }
        for (Numbered one : List.copyOf(doubtful)) {
            if (isSame(one.entity())) {
                doubtful.remove(one);
            }
        }
        if (++looks >= LOOKS && !doubtful.isEmpty()) {
            decide();
        }
        return doubtful.isEmpty();
    }

    /** MUST note the cursors first and read the log last: then whatever either copy was being given in between is found there. */
    private void decide() throws Exception {
        long[] from = IntStream.range(0, partitions)
                .mapToLong(at -> Math.min(
                        cursors.cursor(serving, at).position(),
                        cursors.cursor(copy, at).position()))
                .toArray();
        Map<Long, EntityRef> unequal = new LinkedHashMap<>();
        for (Numbered one : doubtful) {
            if (!cursors.gate(serving, one.entity()).parked() && !isSame(one.entity())) {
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
        doubtful.clear();
    }

    private void removeMoving(Set<Long> entities, StreamPartition partition, long from) {
        List<LogRecord> due =
                log.read(partition, from, PAGE, BYTES, serving.delay()).records();
        while (!due.isEmpty() && !entities.isEmpty()) {
            due.forEach(record -> entities.remove(record.entityNo()));
            long position = due.get(due.size() - 1).position() + 1;
            due = log.read(partition, position, PAGE, BYTES, serving.delay()).records();
        }
    }

    private boolean isSame(EntityRef entity) throws Exception {
        return Objects.equals(reader.read(serving.generation(), entity), reader.read(copy.generation(), entity));
    }

    /** What was found, for people; empty if both are the same. */
    Optional<String> found() {
        if (differing.isEmpty()) {
            return Optional.empty();
        }
        String names = differing.stream().limit(NAMED).map(EntityRef::toString).collect(Collectors.joining(", "));
        return Optional.of(String.format(
                Locale.ROOT,
                "%,d of %,d entities differ from their history: %s%s",
                differing.size(),
                compared,
                names,
                differing.size() > NAMED ? ", .." : ""));
    }
}
