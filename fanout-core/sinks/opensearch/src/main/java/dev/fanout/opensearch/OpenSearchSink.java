// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import dev.fanout.Audit;
import dev.fanout.AuditedStore;
import dev.fanout.ChildSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.FanoutException;
import dev.fanout.Inspectable;
import dev.fanout.Inventory;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.Payload;
import dev.fanout.Projection;
import dev.fanout.Status;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.opensearch.client.opensearch.OpenSearchClient;

/**
 * Keeps one OpenSearch or Elasticsearch document per entity. Declare it with {@link ChildSpec#selfGated}, and search through the alias
 * that has the sink's name.
 *
 * <p>The sink sends bulk requests with {@link Event#gateVersion()} as the external version. After a version
 * conflict it reads the document, and overwrites it unless it holds the same event or a newer one. A delete writes a tombstone document that the alias hides, so a late write cannot restore the
 * entity. A document that the index refuses parks its entity. An outage, throttling or an authentication error parks
 * nothing.
 *
 * <p>A real delete would not stop a late write, because the server forgets the version after {@code index.gc_deletes}.
 *
 * <p>The sink supports rebuilds in place, blue/green rebuilds and drills, and is its own {@link Inventory} and
 * {@link AuditedStore}, so {@link ChildSpec#audit()} compares and repairs its documents. It is
 * thread-safe and never closes the client. {@link Builder#id}, {@link Builder#routing} and {@link Builder#existingIndex}
 * fit it to an existing system.
 *
 * <p>The first database that uses the index owns it. The child of another database writes nothing, and shows the error
 * {@code foreign_store}, unless both declare {@link Builder#shared}. fanout checks the owner before a child's first
 * write and then every 5 seconds. After a takeover, the new owner therefore waits 6 seconds before it writes. The owner
 * stays after a failover, a point-in-time recovery or an emptied index. So does a dump restored under the same name in
 * the same cluster, unless the server hides its cluster's id.
 *
 * <p>If the index of a Spring Boot test has an old mapping or another run's documents, fanout replaces it when a
 * context starts on a new database. A cached context rebuilds it before its next test, and so does
 * {@code awaitCaughtUp}.
 *
 * <p>A read first waits for the shards of an index that is less than 30 seconds old, up to the request timeout.
 *
 * <p>Without {@link ChildSpec#latestOnly()}, each event of one entity takes a request, so that none overtakes a refused
 * one. Tombstones stay, and a rebuild writes them again. To notice an emptied index, the sink keeps up to eight document
 * ids in the mapping's {@code _meta.fanout}. Verification reports a document without the {@code fanout} fields, or with
 * another id or routing, as {@code EXCESS} with the entity type {@code _document}, up to 1,000 per run.
 *
 * <h2>Other writers and index features</h2>
 *
 * <ul>
 *   <li>After {@code _update_by_query}, {@code _reindex}, a manual write or delete, or a change of {@code gc_deletes},
 *       the entity's next event takes effect. Until then, {@code verify} reports a document whose content has changed.
 *       After two or more rewrites by other writers, each event of that entity takes three requests, until a rebuild.
 *   <li>An ingest pipeline is supported, and the sink reads each write back. Tombstones skip the default pipeline. A
 *       pipeline that drops a document, or changes its id, routing or {@code fanout} fields, parks the entity.
 *   <li>A pipeline or a model that is missing, unavailable or throttled is an outage. A missing or malformed field parks
 *       its entity. After any other error of a pipeline, that entity is retried alone.
 *   <li>A filtered or disabled {@code _source} is supported. With it or a pipeline, {@code verify} also reports a
 *       harmless rewrite as {@code STALE}.
 *   <li>{@code build()} refuses required routing without {@link Builder#routing}, {@code "enabled": false} and data
 *       streams. If an index template causes one of them, the child waits.
 *   <li>After a rollover, or while the search alias has several indexes or lacks its filter, the child waits until you
 *       undo the change.
 * </ul>
 *
 * <h2>Findings of an audit</h2>
 *
 * <ul>
 *   <li>A document that was edited, with any version, or whose {@code fanout} fields were changed, is
 *       {@code DIFFERENT}. A rewrite with the same content is no finding.
 *   <li>A foreign document, a lost delete, or a second copy under another id or routing is {@code EXCESS}. In an
 *       existing index, only documents with the sink's name are listed. Documents without a sink's name cause
 *       {@code audit_partial}, and shadow mode checks them.
 *   <li>If an entity's id holds the document of another entity or sink, the entity is {@code MISSING}, or no finding
 *       while it is parked. A repair leaves the document.
 *   <li>With an ingest pipeline, or a filtered or disabled {@code _source}, the audit compares the stamp's checksum,
 *       and without a pipeline also the stored fields. Any later write is {@code DIFFERENT}, unless it keeps both
 *       {@code _version} and the stamp, so the status shows the advice {@code audit_partial}.
 *   <li>Elasticsearch's synthetic {@code _source} and OpenSearch's derived one are audited like an ingest
 *       pipeline. Shadow mode reports the values that the index has normalized.
 *   <li>Elasticsearch keeps vectors outside {@code _source} by default from 9.2, so audits and drills read them from
 *       the vector index. An audit allows for rounding: a relative error of {@code 5e-7} for {@code float}, and 0.8%
 *       for {@code bfloat16} and sparse vectors. {@code verify} reports any rewrite as {@code STALE}. If such vectors
 *       are in {@code nested} objects, each read of an audit or drill refreshes its shards, also in shadow mode.
 * </ul>
 */
public final class OpenSearchSink implements Projection, Inspectable<Projection>, Inventory, AuditedStore {

    /** How often a generation that receives events checks its alias and mapping. */
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    private final ConflictResolver conflicts = new ConflictResolver();
    private final RestApi api;
    private final Indexes indexes;
    private final DocumentEncoder encoder;
    private final int maxBulkBytes;
    private final LongSupplier nanoTime;
    private final Duration drillEvery;
    private final boolean rebuildsOnChange;
    private final IndexOwnership ownership;
    private final Generation initial;
    private final String name;
    private volatile List<Status.Problem> searchProblems = List.of();

    private OpenSearchSink(Builder builder, IndexDefinition definition, DocumentEncoder encoder) {
        this.api = new RestApi(builder.client, builder.requestTimeout);
        DocumentKeys keys = encoder.keys();
        this.indexes = builder.existingIndex == null
                ? new Indexes(api, builder.name, definition, keys)
                : new ExistingIndex(api, builder.name, definition, keys, builder.existingIndex);
        this.encoder = encoder;
        this.maxBulkBytes = builder.maxBulkBytes;
        this.nanoTime = builder.nanoTime;
        this.drillEvery = builder.drillEvery;
        this.name = builder.name;
        this.rebuildsOnChange = builder.rebuildsOnChange;
        this.ownership = new IndexOwnership(api, name, indexes, rebuildsOnChange, builder.isShared);
        this.initial = new Generation(0, false);
    }

    /**
     * Starts building a sink.
     *
     * @param client the client, which the caller closes after the engine
     * @param name the alias for searches, which must belong to this child alone: up to 200 lowercase letters, digits,
     *     {@code -} and {@code _}, starting with a letter or digit. The indexes are named {@code <name>.g<generation>}
     * @return the builder
     * @throws IllegalArgumentException if the name is invalid
     */
    public static Builder builder(OpenSearchClient client, String name) {
        return new Builder(client, name);
    }

    /**
     * Returns the default id of an entity's document: {@code tenant:type:id}, with {@code %} and {@code :} percent-encoded in
     * the tenant and the type. An id over 512 bytes is replaced by its SHA-256 digest in hexadecimal.
     *
     * <p>A GET by id ignores the alias's filter, so it also finds tombstones. They have {@code fanout.deleted} set.
     *
     * @param entity the entity
     * @return the document's {@code _id}
     */
    public static String documentId(EntityRef entity) {
        return DocumentEncoder.id(entity);
    }

    /**
     * Creates the index and the alias unless the alias exists, and adds the mapping's new fields. A running child does the same.
     * Call this if searches must succeed before then, or before a migration that makes old nodes write a new field.
     * It knows no database, so it does not check which one owns the index.
     *
     * @throws OutageException if OpenSearch is unavailable or refuses the index
     * @throws InterruptedException if the thread is interrupted
     */
    public void ensureIndex() throws InterruptedException {
        ownership.guard();
        indexes.ensureActive();
        ownership.addFieldsIf(any -> true);
    }

    @Override
    public Outcome apply(Event event) throws InterruptedException {
        return initial.apply(event);
    }

    @Override
    public List<Outcome> apply(List<Event> batch) throws InterruptedException {
        return initial.apply(batch);
    }

    @Override
    public void reset() throws InterruptedException {
        initial.reset();
    }

    /**
     * {@inheritDoc}
     *
     * <p>The id changes when the index is deleted, recreated, restored from a snapshot or emptied by a query.
     */
    @Override
    public Optional<String> storeId() throws InterruptedException {
        return initial.storeId();
    }

    /** Reports a mapping or settings that the server refuses, or that the serving index lacks. */
    @Override
    public List<Status.Problem> storeProblems() {
        return Stream.of(indexes.mappingCheck.problems(), searchProblems)
                .flatMap(List::stream)
                .toList();
    }

    /** Creates and deletes an empty index. An outage is no refusal, because {@link #reset()} repeats the check. */
    @Override
    public Optional<String> rebuildRefusal() throws InterruptedException {
        try {
            return Optional.of(indexes.tryCreate())
                    .filter(RestApi.Reply::isRefusal)
                    .map(reply -> "OpenSearch refuses to create its index (" + reply.summary() + " "
                            + reply.errorReason() + "): correct the mapping, the settings or the client's permissions");
        } catch (OutageException outage) {
            return Optional.empty();
        }
    }

    @Override
    public Projection open(int generation) throws InterruptedException {
        ownership.ownership().guard();
        indexes.open(generation);
        return new Generation(generation, true);
    }

    @Override
    public void activate(int generation) throws InterruptedException {
        ownership.ownership().guard();
        indexes.activate(generation);
        inspect(generation);
    }

    private void inspect(int generation) throws InterruptedException {
        ownership.update();
        if (!isSingleGeneration() && !ownership.isStaleInTest()) {
            indexes.mappingCheck.update(rebuildsOnChange);
        }
        DefaultFields.update(api, indexes.index(generation));
        String serving = isSingleGeneration() ? indexes.index(0) : name;
        try {
            searchProblems = DefaultFields.problems(serving, api.describe(serving));
        } catch (OutageException outage) {
            // Deliveries and storeId() report it.
        }
    }

    @Override
    public void drop(int generation) throws InterruptedException {
        if (!ownership.servesOthers(generation)) {
            indexes.drop(generation);
        }
    }

    @Override
    public boolean isSingleGeneration() {
        return indexes instanceof ExistingIndex;
    }

    @Override
    public Optional<?> read(int generation, EntityRef entity) throws InterruptedException {
        return indexes.documents().read(generation, entity);
    }

    @Override
    public Duration drillEvery() {
        return drillEvery;
    }

    @Override
    public Map<EntityRef, Long> held(Collection<EntityRef> entities) throws InterruptedException {
        int generation = indexes.serving();
        return generation == Indexes.NONE ? Map.of() : indexes.documents().versions(generation, List.copyOf(entities));
    }

    @Override
    public List<EntityRef> list(@Nullable EntityRef after, int limit) throws InterruptedException {
        int generation = indexes.serving();
        return generation == Indexes.NONE ? List.of() : indexes.listing().list(generation, after, limit);
    }

    @Override
    public void reapply(Event event) throws InterruptedException {
        int generation = indexes.ensureActive();
        indexes.check(generation);
        switch (new Generation(generation, true).writer.repair(event)) {
            case Outcome.Done _, Outcome.Skip _ -> {}
            case Outcome.Failed(Throwable cause) ->
                throw new FanoutException(event.entity() + " was not repaired: " + cause, cause);
            case Outcome.Park(String why) -> throw new FanoutException(event.entity() + " was not repaired: " + why);
            case Outcome.Retry _, Outcome.Unknown _ ->
                throw new FanoutException(event.entity() + " was not repaired, because its document may be newer or the"
                        + " request timed out: verify and repair it again");
        }
    }

    @Override
    public void remove(EntityRef entity) throws InterruptedException {
        int generation = indexes.ensureActive();
        IndexIdentity identity = new IndexIdentity(indexes, generation);
        identity.exclude(identity.sampleId(entity));
        indexes.listing().remove(generation, entity);
    }

    @Override
    public AuditedStore generation(int generation) {
        return new AuditedIndex(indexes, generation, encoder);
    }

    @Override
    public String key(EntityRef entity) {
        return encoder.keys().locate(entity).key();
    }

    @Override
    public @Nullable String content(Event event) {
        return encoder.content(event);
    }

    @Override
    public boolean isEquivalent(Entry entry, String expected) {
        return AuditedIndex.isExplained(entry, expected);
    }

    @Override
    public List<Entry> read(List<Key> keys) throws InterruptedException {
        return serving().read(keys);
    }

    @Override
    public Audit.Page<Key> keys(@Nullable String position, int limit) throws InterruptedException {
        return serving().keys(position, limit);
    }

    @Override
    public List<String> limitations() throws InterruptedException {
        return serving().limitations();
    }

    @Override
    public boolean canRepair() {
        return true;
    }

    @Override
    public boolean repair(Repair repair) throws InterruptedException {
        ownership.guard();
        return serving().repair(repair);
    }

    private AuditedIndex serving() throws InterruptedException {
        return new AuditedIndex(indexes, Math.max(0, indexes.serving()), encoder);
    }

    /** Writes to one generation. It creates the index at most once, so a deleted index is reported, not hidden. */
    private final class Generation implements Projection {

        private final int number;
        private final BulkWriter writer;
        private final IndexIdentity identity;
        private volatile boolean opened;
        private volatile boolean sampled;
        private volatile long nextCheck = System.nanoTime();

        Generation(int number, boolean opened) {
            this.number = number;
            this.opened = opened;
            this.identity = new IndexIdentity(indexes, number);
            this.writer = new BulkWriter(indexes, number, encoder, conflicts, maxBulkBytes, nanoTime);
        }

        @Override
        public Outcome apply(Event event) throws InterruptedException {
            return apply(List.of(event)).getFirst();
        }

        @Override
        public List<Outcome> apply(List<Event> batch) throws InterruptedException {
            boolean isCheckDue = System.nanoTime() - nextCheck >= 0;
            try {
                ownership.guardWrite();
                openOnce();
                if (isCheckDue) {
                    indexes.check(number);
                    nextCheck = System.nanoTime() + CHECK_INTERVAL.toNanos();
                }
            } catch (OutageException outage) {
                return List.of(Outcome.failed(outage));
            }
            List<Outcome> outcomes = writer.write(batch);
            if (outcomes.stream().anyMatch(Outcome::acknowledged)
                    && (indexes.earlyBatches.getAndUpdate(left -> Math.max(0, left - 1)) > 0 || isCheckDue)) {
                synchronized (indexes) { // or a partition could store an older list
                    DefaultFields.update(api, indexes.index(number)); // the batch may have added dynamic fields
                }
            }
            if (!sampled) {
                startSample(batch, outcomes);
            }
            return outcomes;
        }

        @Override
        public Optional<String> storeId() throws InterruptedException {
            ownership.guard();
            openOnce();
            if (indexes.deletions() != null
                    && !api.send("GET", "/" + indexes.index(number), null).isIndexMissing()) {
                indexes.check(number); // an alias may have moved to an index that lacks the sink's fields
            }
            String id = identity.read();
            if (!id.equals(IndexIdentity.MISSING)) {
                indexes.check(number); // shows a wrong alias while no event arrives
            }
            inspect(number);
            return Optional.of(id);
        }

        @Override
        public void reset() throws InterruptedException {
            ownership.guard();
            indexes.reset(number);
            sampled = false;
        }

        private void openOnce() throws InterruptedException {
            if (!opened) {
                indexes.open(number);
                opened = true;
            }
        }

        private void startSample(List<Event> batch, List<Outcome> outcomes) throws InterruptedException {
            List<String> ids = IntStream.range(0, outcomes.size())
                    .filter(i -> outcomes.get(i).acknowledged() && !batch.get(i).deleted())
                    .mapToObj(i -> identity.sampleId(batch.get(i).entity()))
                    .distinct()
                    .limit(IndexIdentity.SAMPLE_SIZE)
                    .toList();
            if (ids.isEmpty()) {
                return;
            }
            sampled = true;
            try {
                identity.startSample(ids);
            } catch (OutageException outage) {
                sampled = false; // the writes have succeeded, so only the sample is tried again
            }
        }
    }

    /** Configures an {@link OpenSearchSink}. It needs a document function, and a mapping or an existing index. */
    public static final class Builder {

        /** A name has no dot, so it cannot equal an index name of another sink. */
        private static final Pattern NAME = Pattern.compile("[a-z0-9][a-z0-9_-]{0,199}");

        private final OpenSearchClient client;
        private final String name;
        private @Nullable String mapping;
        private String settings = "{}";
        private @Nullable Function<? super Event, ? extends @Nullable Object> document;
        private @Nullable Function<? super EntityRef, String> id;
        private @Nullable Function<? super EntityRef, String> routing;
        private @Nullable String existingIndex;
        private int maxBulkBytes = 5 << 20;
        private LongSupplier nanoTime = System::nanoTime;
        private Duration requestTimeout = Duration.ofSeconds(20);
        private Duration drillEvery = Duration.ZERO;
        private boolean rebuildsOnChange;
        private boolean isShared;

        private Builder(OpenSearchClient client, String name) {
            this.client = Objects.requireNonNull(client, "client");
            this.name = Objects.requireNonNull(name, "name");
            if (!NAME.matcher(name).matches()) {
                throw new IllegalArgumentException("invalid name '" + FanoutException.oneLine(name) + "': use up to 200"
                        + " lowercase letters, digits, '-' and '_', starting with a letter or digit");
            }
        }

        /**
         * Sets the mapping. The sink adds new fields to its index. Other changes need a rebuild, and the
         * status shows the advice {@code mapping_changed} meanwhile.
         *
         * <p>A new field under {@code "dynamic": false} also needs a rebuild if a document already holds it, or the index
         * has 10,000 documents or more. The sink first tries a definition on an empty index, {@code <name>.g0.trial-*}. It
         * gives a keyword such as {@code sku} the text subfield {@code sku.fanout} for searches that name no field, unless
         * the live index already has the keyword, it has options such as a normalizer, or the mapping has over 250 fields
         * or a lowered field limit.
         *
         * @param json the mapping, such as <code>{"properties": {...}}</code>, or a whole index definition with
         *     {@code mappings} and {@code settings}. Comments are allowed. The field {@code fanout} is reserved
         * @return this builder
         */
        public Builder mapping(String json) {
            this.mapping = Objects.requireNonNull(json, "json");
            return this;
        }

        /**
         * Starts a blue/green rebuild when the mapping or the settings have changed in a way that needs one, once for each
         * definition. By default, the status only shows {@code mapping_changed}.
         *
         * @return this builder
         */
        public Builder rebuildOnMappingChange() {
            this.rebuildsOnChange = true;
            return this;
        }

        /**
         * Sets the settings of new indexes, such as shards and analyzers. The default is none.
         *
         * @param json the settings. The sink itself sets {@code translog.durability} and {@code gc_deletes}
         * @return this builder
         */
        public Builder settings(String json) {
            this.settings = Objects.requireNonNull(json, "json");
            return this;
        }

        /**
         * Sets the function that returns an entity's whole document after an event. It is not called for tombstones,
         * and gets no {@linkplain Event#withoutLocalHeaders() local header}. If it throws, the event {@linkplain Outcome#failed fails}.
         *
         * @param function a thread-safe function. It returns a JSON object as a {@link Payload} or a {@code String}, an
         *     object for the client's JSON mapper, or null to remove the entity from the index
         * @return this builder
         */
        public Builder document(Function<? super Event, ? extends @Nullable Object> function) {
            this.document = Objects.requireNonNull(function, "function");
            return this;
        }

        /**
         * Sets each document's {@code _id}. The default is {@link OpenSearchSink#documentId}. An entity whose id another
         * entity has is parked. To detect that, the sink reads each document before it writes.
         *
         * @param function a thread-safe function that always returns the same 1 to 512 bytes for an entity. It gets no
         *     payload, because a tombstone has none. After a change of the function, rebuild the child
         * @return this builder
         */
        public Builder id(Function<? super EntityRef, String> function) {
            this.id = Objects.requireNonNull(function, "function");
            return this;
        }

        /**
         * Sets each document's routing, such as {@code EntityRef::tenant}. The default is none. The sink then reads each
         * document before it writes.
         *
         * @param function a function with the same rules as that of {@link #id}
         * @return this builder
         */
        public Builder routing(Function<? super EntityRef, String> function) {
            this.routing = Objects.requireNonNull(function, "function");
            return this;
        }

        /**
         * Writes to an index that the application manages, instead of creating one. The sink adds the field {@code fanout} to
         * its mapping, and reads each document before it writes.
         *
         * <p>An event replaces or deletes the document that has its entity's id. Verification and a rebuild in place touch
         * only documents that this sink has written. A delete leaves no tombstone document: its version goes to the index
         * {@code fanout.<name>.deleted}, which the sink creates. Blue/green rebuilds and drills are refused.
         *
         * <p>These rules also apply:
         *
         * <ul>
         *   <li>The sink writes its name into each document's {@code fanout.sink}. It changes no alias, and no setting
         *       unless {@code index.query.default_field} is {@code ["fanout.managed"]}.
         *   <li>A late write that overlaps a delete removes its document again. If its node dies first, {@code verify}
         *       reports {@code STALE}.
         *   <li>A rebuild in place removes the sink's documents by query, and then writes them again.
         *   <li>If you move the alias to another index, the status shows {@code store_emptied}.
         *   <li>The child waits if the index is missing, is a data stream or has {@code translog.durability: async}, or
         *       if the alias has several indexes, a filter or routing.
         * </ul>
         *
         * @param indexOrAlias an index, or an alias of one index without a filter or routing
         * @return this builder
         * @throws IllegalArgumentException if the text is not a single name
         */
        public Builder existingIndex(String indexOrAlias) {
            this.existingIndex = ExistingIndex.checkName(indexOrAlias);
            return this;
        }

        /**
         * Limits the size of a bulk request. A larger document is sent alone. The default is 5 MiB.
         *
         * @param bytes the limit, at least 1
         * @return this builder
         */
        public Builder maxBulkBytes(int bytes) {
            if (bytes < 1) {
                throw new IllegalArgumentException("maxBulkBytes is " + bytes + ", but must be at least 1");
            }
            this.maxBulkBytes = bytes;
            return this;
        }

        /**
         * Declares that several databases write to the index, as shards or databases per tenant do. Each must declare it,
         * and write other entities. By default, the first database owns it, and any other writes nothing.
         *
         * @return this builder
         * @since 0.13.0
         */
        public Builder shared() {
            this.isShared = true;
            return this;
        }

        /** Replaces the clock that limits the time of a batch, for tests. */
        Builder nanoTime(LongSupplier clock) {
            this.nanoTime = clock;
            return this;
        }

        /**
         * Limits the wait for a response. A batch can take twice as long, so keep this below half of the engine's
         * handler timeout. The default is 20 seconds.
         *
         * @param timeout the limit, from 1 millisecond to 1 day
         * @return this builder
         */
        public Builder requestTimeout(Duration timeout) {
            if (timeout.compareTo(Duration.ofMillis(1)) < 0 || timeout.compareTo(Duration.ofDays(1)) > 0) {
                throw new IllegalArgumentException("requestTimeout is " + timeout + ", but must be 1 ms to 1 day");
            }
            this.requestTimeout = timeout;
            return this;
        }

        /**
         * Schedules {@linkplain Inspectable#drillEvery() automatic drills}. The default is none.
         *
         * @param interval the time between drills, or zero for none
         * @return this builder
         */
        public Builder drillEvery(Duration interval) {
            this.drillEvery = Objects.requireNonNull(interval, "interval");
            return this;
        }

        /**
         * Builds the sink without contacting OpenSearch.
         *
         * @return the sink
         * @throws IllegalStateException if the mapping or the document function is missing, or an existing index is
         *     combined with a mapping, settings or drills
         * @throws IllegalArgumentException if the mapping or the settings are not JSON objects or use a reserved name, or
         *     if the mapping requires routing that is not set or is disabled
         */
        public OpenSearchSink build() {
            if (existingIndex != null && (mapping != null || !settings.equals("{}") || !drillEvery.isZero())) {
                throw new IllegalStateException(
                        "the sink '" + name
                                + "' creates no index with existingIndex(..): remove mapping(..), settings(..) and drillEvery(..)");
            }
            if ((mapping == null && existingIndex == null) || document == null) {
                throw new IllegalStateException("the sink '" + name
                        + "' needs both mapping(..) and document(..); existingIndex(..) can replace the mapping");
            }
            DocumentKeys keys = new DocumentKeys(id, routing, existingIndex == null ? null : name);
            OpenSearchSink sink = new OpenSearchSink(
                    this,
                    new IndexDefinition(mapping == null ? "{}" : mapping, settings, keys),
                    new DocumentEncoder(document, client._transport().jsonpMapper(), keys));
            sink.ownership.registerFor(sink);
            return sink;
        }
    }
}
