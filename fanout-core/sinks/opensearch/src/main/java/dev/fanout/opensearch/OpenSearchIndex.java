// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.RestApi.object;

import dev.fanout.Audit;
import dev.fanout.AuditedStore;
import dev.fanout.EntityRef;
import dev.fanout.FanoutException;
import dev.fanout.opensearch.RestApi.Reply;
import jakarta.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.opensearch.client.opensearch.OpenSearchClient;

/**
 * Lets an {@link Audit} in shadow mode read an index that the application writes itself. An entry's content is the
 * document's {@code _source}. It never writes, and needs only permission to read the index and its settings. It
 * refreshes only to read nested vectors from Elasticsearch 9.
 *
 * <p>Immutable and thread-safe. It does not close the client.
 */
public final class OpenSearchIndex implements AuditedStore {

    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final JsonObject ALL = IndexDefinition.parse("query", "{\"match_all\": {}}");

    private final RestApi api;
    private final String index;
    private final DocumentKeys keys;
    private final BiFunction<String, @Nullable String, @Nullable EntityRef> entity;
    private final JsonObject query;
    private final List<String> ignored;

    private OpenSearchIndex(
            RestApi api,
            String index,
            DocumentKeys keys,
            BiFunction<String, @Nullable String, @Nullable EntityRef> entity,
            JsonObject query,
            List<String> ignored) {
        this.api = api;
        this.index = index;
        this.keys = keys;
        this.entity = entity;
        this.query = query;
        this.ignored = ignored;
    }

    /**
     * Reads documents whose {@code _id} is the id of an entity in the default tenant.
     *
     * @param client the client
     * @param indexOrAlias an index, or an alias of one index without routing
     * @param entityType the entity type of the audit's source
     * @return the store
     * @throws IllegalArgumentException if the index's name or the entity type is invalid
     */
    public static OpenSearchIndex of(OpenSearchClient client, String indexOrAlias, String entityType) {
        String type = EntityRef.of(entityType, "1").type();
        return of(client, indexOrAlias, EntityRef::id, (id, routing) -> EntityRef.of(type, id));
    }

    /**
     * Reads documents with ids of any form, such as ids with a tenant.
     *
     * @param client the client
     * @param indexOrAlias an index, or an alias of one index without routing
     * @param id returns the {@code _id} of an entity's document
     * @param entity returns the entity of a document's {@code _id} and routing, which is null if it has none. The audit
     *     ignores the document if this returns null or throws {@link IllegalArgumentException}
     * @return the store
     * @throws IllegalArgumentException if the index's name is invalid
     */
    public static OpenSearchIndex of(
            OpenSearchClient client,
            String indexOrAlias,
            Function<? super EntityRef, String> id,
            BiFunction<String, @Nullable String, @Nullable EntityRef> entity) {
        return new OpenSearchIndex(
                new RestApi(Objects.requireNonNull(client, "client"), TIMEOUT),
                ExistingIndex.checkName(indexOrAlias),
                new DocumentKeys(Objects.requireNonNull(id, "id"), null, null),
                Objects.requireNonNull(entity, "entity"),
                ALL,
                List.of());
    }

    /**
     * Sets the routing of each entity's document. The default is none. A document with another routing is excess.
     *
     * @param function returns an entity's routing, such as {@code EntityRef::tenant}
     * @return a copy with the routing
     */
    public OpenSearchIndex routing(Function<? super EntityRef, String> function) {
        DocumentKeys routed = new DocumentKeys(keys.idFunction(), Objects.requireNonNull(function, "function"), null);
        return new OpenSearchIndex(api, index, routed, entity, query, ignored);
    }

    /**
     * Searches only some documents for excess entries, for an index that also holds other data. The default is all.
     *
     * @param json a query, such as <code>{"term": {"kind": "product"}}</code>
     * @return a copy with the filter
     * @throws IllegalArgumentException if the text is not a JSON object
     */
    public OpenSearchIndex filter(String json) {
        return new OpenSearchIndex(api, index, keys, entity, IndexDefinition.parse("filter", json), ignored);
    }

    /**
     * Leaves fields out of the content, such as the time of indexing. The default is none.
     *
     * @param fields dotted paths, which may contain the wildcard {@code *}
     * @return a copy without these fields
     */
    public OpenSearchIndex ignoring(String... fields) {
        return new OpenSearchIndex(api, index, keys, entity, query, List.of(fields));
    }

    @Override
    public String key(EntityRef entity) {
        return keys.locate(entity).key();
    }

    @Override
    public Audit.Page<Key> keys(@Nullable String position, int limit) throws InterruptedException {
        Audit.Page<JsonObject> page = new IndexScan(api, index, query, List.of()).page(describe(), position, limit);
        List<Key> listed = new ArrayList<>();
        for (JsonObject hit : page.items()) {
            DocumentAddress address = DocumentAddress.of(hit);
            EntityRef owner = entityOf(address);
            if (owner != null) {
                listed.add(new Key(address.key(), owner));
            }
        }
        return new Audit.Page<>(listed, page.next());
    }

    @Override
    public List<Entry> read(List<Key> wanted) throws InterruptedException {
        ExcludedVectors vectors = ExcludedVectors.read(api, index, describe());
        List<DocumentAddress> addresses =
                wanted.stream().map(key -> DocumentAddress.parse(key.id())).toList();
        Map<String, String> parameters = new HashMap<>(vectors.parameters());
        if (!ignored.isEmpty()) {
            parameters.put("_source_excludes", String.join(",", ignored));
        }
        List<Entry> entries = new ArrayList<>();
        StoredDocuments.fetch(api, index, parameters, addresses, false).forEach((address, stored) -> {
            if (address.holds(stored)) {
                String revision = stored.primaryTerm() + ":" + stored.sequenceNumber() + vectors.evidence();
                entries.add(new Entry(
                        address.key(), object(stored.response(), "_source").toString(), revision));
            }
        });
        return entries;
    }

    @Override
    public boolean isEquivalent(Entry entry, String expected) {
        return AuditedIndex.isExplained(entry, expected);
    }

    private @Nullable EntityRef entityOf(DocumentAddress address) {
        try {
            EntityRef owner = entity.apply(address.id(), address.routing());
            if (owner != null) {
                keys.locate(owner); // the audit calls this next, and it may reject a foreign id
            }
            return owner;
        } catch (IllegalArgumentException notAnEntity) {
            return null;
        }
    }

    private JsonObject describe() throws InterruptedException {
        Reply reply = api.send("GET", "/" + index, null);
        if (reply.isIndexMissing()) {
            throw unusable("does not exist: create it, or correct the name");
        }
        int members = reply.require("read " + index).size();
        JsonObject description = Indexes.description(reply, index);
        if (members != 1 || description.containsKey("data_stream")) {
            throw unusable("is not a single index: use an index, or an alias of one index");
        }
        JsonObject alias = object(description, "aliases", index);
        if (alias.containsKey("index_routing") || alias.containsKey("search_routing")) {
            throw unusable("is an alias with routing: use its index, with routing(..) and filter(..)");
        }
        if (SourceChanges.isDisabled(description)) {
            throw unusable("stores no _source, so its documents cannot be compared: enable _source");
        }
        return description;
    }

    private FanoutException unusable(String problem) {
        return new FanoutException("'" + index + "' " + problem);
    }
}
