// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.audit;

import dev.fanout.Audit;
import dev.fanout.AuditSource;
import dev.fanout.AuditSource.Row;
import dev.fanout.AuditedStore;
import dev.fanout.AuditedStore.Entry;
import dev.fanout.Audits.Kind;
import dev.fanout.EntityRef;
import dev.fanout.FanoutException;
import dev.fanout.internal.store.AuditRecords.EntityState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/** Reads both sides of an audit in batches, and compares them. A difference in one reading proves nothing yet. */
final class Comparison {

    /** The most keys or entities in one call of a store or a source. */
    static final int BATCH = 1_000;

    private static final int FIRST_BATCH = 50;
    private static final long BATCH_CHARS = 4 << 20;

    /**
     * The result of one page of a pass.
     *
     * @param rows the rows that were read, for the budget
     * @param checked the entries that count as examined
     * @param doubtful the entries that are not known to be right
     * @param next the position of the next page; null after the last
     */
    record Page(
            int rows,
            int checked,
            List<Observation> doubtful,
            @Nullable String next) {}

    private final AuditContext context;
    private final AuditedStore store;
    private final @Nullable Target target;
    private final Expectations expectations;
    private int batchSize = FIRST_BATCH;

    Comparison(AuditContext context, AuditedStore store, @Nullable Target target) {
        this.context = context;
        this.store = store;
        this.target = target;
        this.expectations = new Expectations(context, store, target);
    }

    AuditedStore store() {
        return store;
    }

    /** Returns how many entries fit into a few megabytes, judging by the last batch. */
    int batchSize() {
        return batchSize;
    }

    /**
     * Looks up a page of the expected entries in the store.
     *
     * @param compared receives the keys of those that have content there
     */
    Page expectedPage(@Nullable String position, int limit, Consumer<AuditedStore.Key> compared) throws Exception {
        AuditSource source = context.audit().source();
        if (source == null) {
            List<EntityState> page = context.records()
                    .entities(
                            Objects.requireNonNull(target).scope(),
                            position == null ? 0 : Long.parseLong(position),
                            limit);
            Map<EntityRef, EntityState> states = new LinkedHashMap<>();
            page.forEach(state -> states.put(state.entity(), state));
            String next =
                    page.size() < limit ? null : Long.toString(page.getLast().no());
            return compare(
                    page.size(), expectations.of(List.copyOf(states.keySet()), states, Map.of()), next, compared);
        }
        Audit.Page<Row> page = context.call("AuditSource.rows", () -> source.rows(position, limit));
        requireProgress("AuditSource.rows", position, page);
        Map<EntityRef, Row> rows = new LinkedHashMap<>();
        page.items().forEach(row -> rows.put(row.entity(), row));
        List<EntityRef> entities = List.copyOf(rows.keySet());
        Map<EntityRef, EntityState> states =
                context.audit().followsEvents() ? expectations.states(entities, true) : Map.of();
        return compare(rows.size(), expectations.of(entities, states, rows), page.next(), compared);
    }

    private Page compare(
            int rows,
            Map<EntityRef, Expected> expectedByEntity,
            @Nullable String next,
            Consumer<AuditedStore.Key> compared)
            throws Exception {
        // The keys phase finds the entries of other entities. Their keys may be those of entities that do have an
        // entry.
        expectedByEntity
                .values()
                .removeIf(one -> one.known()
                        ? one.content() == null && !isLiveAndApplied(one.state())
                        : isExcluded(one.state()));
        List<AuditedStore.Key> keys = keysOf(List.copyOf(expectedByEntity.keySet()));
        Map<String, Entry> entries = entries(keys);
        List<AuditedStore.Key> doubtful = new ArrayList<>();
        long chars = 0;
        for (AuditedStore.Key key : keys) {
            Observation first = judge(key, entries, Objects.requireNonNull(expectedByEntity.get(key.entity())));
            chars += size(first);
            if (!first.isRight()) {
                doubtful.add(key);
            }
            if (first.found().content() != null) {
                compared.accept(key);
            }
        }
        resize(keys.size(), chars);
        return new Page(
                rows,
                keys.size(),
                observe(doubtful).stream().filter(one -> !one.isRight()).toList(),
                next);
    }

    /** Compares a page of the stored findings again. The result lists the right ones too. */
    Page findingsPage(@Nullable String position, int limit) throws Exception {
        List<AuditedStore.Key> keys =
                context.records().findingKeys(context.audit().name(), position, limit);
        String next = keys.size() < limit ? null : keys.getLast().id();
        return new Page(keys.size(), 0, observe(keys), next);
    }

    /** Lists a page of the store's keys. */
    Audit.Page<AuditedStore.Key> keys(@Nullable String position, int limit) throws Exception {
        Audit.Page<AuditedStore.Key> page = context.call("AuditedStore.keys", () -> store.keys(position, limit));
        requireProgress("AuditedStore.keys", position, page);
        return page;
    }

    /** Returns the store's limitations, unless the application has accepted them. */
    List<String> limitations() throws Exception {
        return context.audit().settings().allowsPartial()
                ? List.of()
                : context.call("AuditedStore.limitations", store::limitations);
    }

    /** Looks up keys of the store in the source, and returns the excess entries. */
    List<Observation> excess(List<AuditedStore.Key> listed) throws Exception {
        List<AuditedStore.Key> unexpected = new ArrayList<>();
        for (List<AuditedStore.Key> keys : batches(listed, BATCH)) {
            List<EntityRef> entities = owners(keys);
            boolean followsEvents = context.audit().followsEvents();
            Map<EntityRef, EntityState> states = followsEvents ? expectations.states(entities, false) : Map.of();
            Map<EntityRef, Row> rows = expectations.rows(entities);
            for (AuditedStore.Key key : keys) {
                boolean isInFirstPhase = isOwn(key)
                        && (context.audit().source() == null || rows.containsKey(key.entity()))
                        && (!followsEvents || isLiveAndApplied(states.get(key.entity())));
                if (!isInFirstPhase) {
                    unexpected.add(key);
                }
            }
        }
        return observe(unexpected).stream()
                .filter(one -> one.kind() == Kind.EXCESS)
                .toList();
    }

    /** Returns whether an entity that has lost old events belongs to another stream, or is rejected by the filters now. */
    private boolean isExcluded(@Nullable EntityState state) {
        return context.audit().source() == null
                && state != null
                && state.gate() == 0
                && (state.pruned()
                        ? !Objects.requireNonNull(target)
                                .entityTypes()
                                .contains(state.entity().type())
                        : state.expired());
    }

    /** Returns whether the child has never received an entry's entity or its type, so that another child may own it. */
    boolean mayBelongToAnotherChild(Observation excess) {
        EntityRef entity = excess.key().entity();
        if (entity == null || target == null || !context.audit().followsEvents()) {
            return false;
        }
        EntityState state = excess.expected().state();
        return (state != null && !state.deleted() && state.gate() == 0)
                || (!target.entityTypes().isEmpty() && !target.entityTypes().contains(entity.type()));
    }

    /** Returns whether an entity of another type has the same id and the same key, and should have an entry. */
    boolean isKeyOfAnotherType(AuditedStore.Key key) throws Exception {
        EntityRef entity = key.entity();
        if (entity == null || target == null) {
            return false;
        }
        List<EntityRef> others = target.entityTypes().stream()
                .filter(type -> !type.equals(entity.type()))
                .map(type -> new EntityRef(entity.tenant(), type, entity.id()))
                .toList();
        Map<EntityRef, Expected> expected = expectations.read(others);
        expected.values().removeIf(one -> one.known() && one.content() == null);
        return keysOf(List.copyOf(expected.keySet())).stream()
                .anyMatch(other -> other.id().equals(key.id()));
    }

    private static boolean isLiveAndApplied(@Nullable EntityState state) {
        return state != null && !state.deleted() && state.gate() >= state.version();
    }

    private static void requireProgress(String method, @Nullable String position, Audit.Page<?> page) {
        if (position != null && position.equals(page.next())) {
            throw new FanoutException(method + " returned the position that it was given, so the pass would never end:"
                    + " return the position after the page, or null after the last page");
        }
    }

    /**
     * Compares entries as they are now. MUST read the store first: a repair is conditional on what was found, and so fails if a
     * delivery came after the expected content was read.
     */
    List<Observation> observe(List<AuditedStore.Key> keys) throws Exception {
        List<Observation> observations = new ArrayList<>();
        for (List<AuditedStore.Key> batch : batches(keys.stream().distinct().toList(), batchSize)) {
            Map<String, Entry> entries = entries(batch);
            Map<EntityRef, Expected> expected = expectations.read(owners(batch));
            long chars = 0;
            for (AuditedStore.Key key : batch) {
                Observation one = judge(
                        key,
                        entries,
                        isOwn(key) ? Objects.requireNonNull(expected.get(key.entity())) : Expected.NOTHING);
                chars += size(one);
                observations.add(one);
            }
            resize(batch.size(), chars);
        }
        return observations;
    }

    List<AuditedStore.Key> keysOf(List<EntityRef> entities) throws Exception {
        return context.call(
                "AuditedStore.key",
                () -> entities.stream()
                        .map(entity -> new AuditedStore.Key(store.key(entity), entity))
                        .toList());
    }

    /** Returns whether the source has no row at all, which a wrong query or a wrong database explains best. */
    boolean isSourceEmpty() throws Exception {
        AuditSource source = context.audit().source();
        if (source == null) {
            return context.records()
                    .entities(Objects.requireNonNull(target).scope(), 0, 1)
                    .isEmpty();
        }
        Audit.Page<Row> page = context.call("AuditSource.rows", () -> source.rows(null, FIRST_BATCH));
        while (page.items().isEmpty() && page.next() != null) {
            String position = page.next();
            page = context.call("AuditSource.rows", () -> source.rows(position, FIRST_BATCH));
            requireProgress("AuditSource.rows", position, page);
        }
        return page.items().isEmpty();
    }

    /** Returns whether a key is the one that its entity's entry should have. */
    private boolean isOwn(AuditedStore.Key key) {
        EntityRef entity = key.entity();
        return entity != null && key.id().equals(store.key(entity));
    }

    private List<EntityRef> owners(List<AuditedStore.Key> keys) {
        return keys.stream()
                .filter(this::isOwn)
                .map(key -> Objects.requireNonNull(key.entity()))
                .distinct()
                .toList();
    }

    private Map<String, Entry> entries(List<AuditedStore.Key> keys) throws Exception {
        Map<String, AuditedStore.Key> distinct = new LinkedHashMap<>();
        keys.forEach(key -> distinct.putIfAbsent(key.id(), key));
        Map<String, Entry> entries = new HashMap<>();
        for (List<AuditedStore.Key> batch : batches(List.copyOf(distinct.values()), BATCH)) {
            context.call("AuditedStore.read", () -> store.read(batch))
                    .forEach(entry -> entries.put(entry.key(), entry));
        }
        return entries;
    }

    private Observation judge(AuditedStore.Key key, Map<String, Entry> entries, Expected expected) {
        Entry stored = entries.get(key.id());
        Entry found = stored == null ? new Entry(key.id(), null) : stored;
        String wanted = expected.content();
        String actual = found.content();
        if (!expected.known() || (wanted == null && actual == null)) {
            return new Observation(key, found, expected, null, List.of());
        }
        if (wanted == null) {
            return new Observation(key, found, expected, Kind.EXCESS, List.of());
        }
        if (actual == null) {
            return new Observation(key, found, expected, store.isExpired(found) ? null : Kind.MISSING, List.of());
        }
        List<String> fields = store instanceof AuditedTable table
                ? table.differences(wanted, actual)
                : ContentDiff.fields(wanted, actual);
        // A full list may omit a field that really differs.
        if (!fields.isEmpty()
                && fields.size() < ContentDiff.MAX_FIELDS
                && context.audit().source() instanceof TypedAuditSource source) {
            fields = new ArrayList<>(fields);
            fields.removeAll(source.equalTimes(wanted, actual));
        }
        if (!fields.isEmpty() && store.isEquivalent(found, wanted)) {
            fields = List.of();
        }
        return new Observation(key, found, expected, fields.isEmpty() ? null : Kind.DIFFERENT, fields);
    }

    private static long size(Observation one) {
        return Math.max(
                Objects.requireNonNullElse(one.expected().content(), "").length(),
                Objects.requireNonNullElse(one.found().content(), "").length());
    }

    private void resize(int entries, long chars) {
        if (entries > 0) {
            batchSize = Math.clamp(BATCH_CHARS * entries / Math.max(1, chars), 1, Math.min(BATCH, 4 * batchSize));
        }
    }

    static <E> List<List<E>> batches(List<E> all, int size) {
        return all.stream().gather(Gatherers.windowFixed(size)).toList();
    }
}
