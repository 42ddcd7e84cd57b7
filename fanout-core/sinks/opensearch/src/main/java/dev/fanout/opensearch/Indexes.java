// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.RestApi.JSON;
import static dev.fanout.opensearch.RestApi.object;
import static dev.fanout.opensearch.RestApi.objectOf;

import dev.fanout.OutageException;
import dev.fanout.opensearch.RestApi.Reply;
import jakarta.json.JsonArrayBuilder;
import jakarta.json.JsonObject;
import jakarta.json.JsonObjectBuilder;
import jakarta.json.JsonValue;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Creates, switches and drops the indexes of one sink.
 *
 * <p>Generation 3 of the sink {@code assets} is the index {@code assets.g3}. Writes go through its alias {@code
 * assets.g3.write}, which disappears with the index, so a late write cannot recreate it. Searches go through the alias
 * {@code assets}, which hides tombstones and records the active generation. Every operation is idempotent, and several
 * nodes may run it at once.
 */
sealed class Indexes permits ExistingIndex {

    static final int NONE = -1;
    static final JsonObject WITHOUT_TOMBSTONES = IndexDefinition.parse("filter", """
            {"bool": {"must_not": {"term": {"fanout.deleted": true}}}}""");

    final RestApi api;
    final DocumentKeys keys;
    final MappingCheck mappingCheck;
    private final String name;
    private final IndexDefinition definition;
    private final Pattern indexName;

    /** The database or test that the sink works for. Empty until an engine has bound the sink. */
    volatile String creator = "";

    /** Supplies this sink's entry in {@link IndexMeta#INSTALLATIONS}, which is empty without a database. */
    volatile Supplier<String> installation = () -> "";

    /** The name of the sink's child. Empty until an engine has bound the sink. */
    volatile String child = "";

    /** The owners that a new index of this sink records. */
    volatile String owners = "";

    /** Whether this sink has opened a generation. It then creates no further index without a rebuild. */
    volatile boolean wasOpened;

    /** Whether this sink has created the first index of its name. */
    volatile boolean createdFirst;

    /** Counts down the first batches of an index that this sink has created, which add most of its dynamic fields. */
    final AtomicInteger earlyBatches = new AtomicInteger();

    Indexes(RestApi api, String name, IndexDefinition definition, DocumentKeys keys) {
        this.keys = keys;
        this.api = api;
        this.name = name;
        this.definition = definition;
        this.indexName = Pattern.compile(Pattern.quote(name) + "\\.g(\\d{1,9})");
        this.mappingCheck = new MappingCheck(api, name, definition);
    }

    StoredDocuments documents() {
        return new StoredDocuments(api, this, keys);
    }

    DocumentListing listing() {
        return new DocumentListing(api, this, keys);
    }

    BulkOutcomes outcomes(int generation) {
        return new BulkOutcomes(index(generation), definition);
    }

    /** Returns whether the server can create the index that a reset deletes. Changes no existing index. */
    Reply tryCreate() throws InterruptedException {
        return mappingCheck.trial();
    }

    String index(int generation) {
        return name + ".g" + generation;
    }

    /** Returns where the versions of deleted entities are, or null if the index holds tombstone documents. */
    @Nullable
    Deletions deletions() {
        return null;
    }

    /** Returns the index whose mapping holds the sink's records for a generation. */
    String metaIndex(int generation) {
        Deletions deletions = deletions();
        return deletions == null ? index(generation) : deletions.index();
    }

    RestApi.Call startBulk(int generation, byte[] lines) {
        return api.startBulk(writeAlias(generation), true, lines);
    }

    private String writeAlias(int generation) {
        return index(generation) + ".write";
    }

    /** Returns the generation that serves searches. Creates generation 0 if there is none. */
    int ensureActive() throws InterruptedException {
        int active = active();
        if (active != NONE) {
            return active;
        }
        open(0);
        return 0;
    }

    /** Returns the generation that serves searches, or {@link #NONE}. Throws if searches see other documents too. */
    int serving() throws InterruptedException {
        SearchAlias alias = searchAlias();
        requireExact(alias);
        return alias.generation();
    }

    /** Throws if searches would not see the writes to a generation, or the sink cannot work with its index. */
    void check(int generation) throws InterruptedException {
        SearchAlias alias = searchAlias();
        refuseReplaced(generation, alias.generation());
        if (alias.generation() == generation) {
            requireExact(alias);
        }
        prepareMapping(generation);
    }

    /** Refuses a mapping that a template has made unusable, and adds the stamp to one of an earlier release. */
    private void prepareMapping(int generation) throws InterruptedException {
        JsonObject description = describeIfAllowed(generation);
        // Writes report these faults too, so a client that may not read the mapping keeps working.
        if (!(description.get("mappings") instanceof JsonObject mapping)) {
            return;
        }
        Optional<String> problem = IndexDefinition.unsupportedIndex(description, keys);
        if (problem.isPresent()) {
            throw new OutageException(
                    "the mapping of " + index(generation) + " " + problem.get()
                            + " in the index template, and rebuild the child",
                    null);
        }
        if (!object(mapping, "properties", DocumentEncoder.METADATA, "properties")
                .containsKey(Stamp.FIELD)) {
            mapStamp(generation);
        }
    }

    void mapStamp(int generation) throws InterruptedException {
        requireAcknowledged(
                api.send("PUT", "/" + index(generation) + "/_mapping", IndexDefinition.STAMP_MAPPING),
                "add the field " + Stamp.PATH + " to " + index(generation));
    }

    /** Returns whether the {@code _source} that a read returns can differ from the sent one. */
    boolean sourceDiffers(int generation) throws InterruptedException {
        JsonObject description = describe(generation);
        return SourceChanges.of(description).any()
                || ExcludedVectors.read(api, index(generation), description).any();
    }

    JsonObject describe(int generation) throws InterruptedException {
        return api.describe(index(generation));
    }

    /** Creates a generation's index unless it exists or was replaced. */
    void open(int generation) throws InterruptedException {
        int active = active();
        refuseReplaced(generation, active);
        refuseForeign(generation, describeIfAllowed(generation));
        if (active == NONE) {
            createdFirst |=
                    generation == 0 && api.send("GET", "/" + index(0), null).isIndexMissing();
            create(generation, generation == 0 ? withSearchAlias(Map.of()) : Map.of(), records());
        } else if (active != generation) {
            create(generation, Map.of(), successorOf(active));
            removeSharedAliases(generation, active);
        }
        if (generation == 0 && active == NONE && active() == NONE) {
            moveAlias(0, 0); // the index existed without the alias
        }
        wasOpened = true;
    }

    /** Recreates the serving index, which discards its versions and applies the current mapping. */
    void reset(int generation) throws InterruptedException {
        SearchAlias alias = searchAlias();
        int active = alias.generation();
        refuseReplaced(generation, active);
        refuseForeign(generation, describeIfAllowed(generation));
        tryCreate().require("create a replacement, so " + index(generation) + " is kept");
        Map<String, JsonObject> aliases = aliases(generation);
        drop(generation);
        create(generation, active == generation || active == NONE ? withSearchAlias(aliases) : aliases, records());
        if (active == generation && !alias.isExact()) {
            moveAlias(generation, generation);
        }
    }

    /** Replaces all generations with an empty first one, because a reset between tests also forgets the rebuilds. */
    void startOver() throws InterruptedException {
        int active = active();
        Map<String, JsonObject> aliases = withSearchAlias(aliases(active));
        JsonObject all = api.send("GET", "/" + name + ".g*", null).require("list the indexes of " + name);
        for (String index : all.keySet()) {
            Matcher own = indexName.matcher(index);
            if (own.matches()
                    && (index.equals(index(active))
                            || IndexMeta.of(object(all, index))
                                    .text(IndexMeta.CREATOR)
                                    .equals(creator))) {
                drop(Integer.parseInt(own.group(1)));
            }
        }
        create(0, aliases, records());
    }

    void activate(int generation) throws InterruptedException {
        SearchAlias alias = searchAlias();
        refuseReplaced(generation, alias.generation());
        if (alias.generation() != generation || !alias.isExact()) {
            // Without a refresh, searches would miss the last second of the backfill.
            refresh(generation);
            moveAlias(generation, alias.lowest() == NONE ? generation : alias.lowest());
        }
    }

    /** Moves the search alias, and the other aliases of the index that it leaves, in one atomic request. */
    private void moveAlias(int generation, int previous) throws InterruptedException {
        JsonArrayBuilder actions =
                JSON.createArrayBuilder().add(action("remove", name + ".g*", name, JsonValue.EMPTY_JSON_OBJECT));
        withSearchAlias(previous == generation ? Map.of() : aliases(previous)).forEach((alias, properties) -> {
            if (!alias.equals(name)) {
                actions.add(action("remove", index(previous), alias, JsonValue.EMPTY_JSON_OBJECT));
            }
            actions.add(action("add", index(generation), alias, properties));
        });
        requireAcknowledged(changeAliases(actions), "move the alias " + name);
    }

    /** An index template may give the next generation an alias of the serving one, whose searches would find each document twice. */
    private void removeSharedAliases(int generation, int active) throws InterruptedException {
        Set<String> shared = aliases(generation).keySet();
        shared.retainAll(aliases(active).keySet());
        for (String alias : shared) {
            Reply reply = changeAliases(JSON.createArrayBuilder()
                    .add(action("remove", index(generation), alias, JsonValue.EMPTY_JSON_OBJECT)));
            if (reply.status() != 404) {
                requireAcknowledged(reply, "remove the alias " + alias + " from " + index(generation));
            }
        }
    }

    private Reply changeAliases(JsonArrayBuilder actions) throws InterruptedException {
        return api.send("POST", "/_aliases", objectOf("actions", actions.build()));
    }

    private static JsonObject action(String verb, String index, String alias, JsonObject properties) {
        JsonObjectBuilder target = JSON.createObjectBuilder(properties);
        return objectOf(verb, target.add("index", index).add("alias", alias).build());
    }

    /** Returns the aliases of an index, except for those that are named after it. */
    private Map<String, JsonObject> aliases(int generation) throws InterruptedException {
        String index = index(generation);
        Map<String, JsonObject> aliases = new HashMap<>();
        object(description(api.send("GET", "/" + index + "/_alias", null), index), "aliases")
                .forEach((alias, properties) -> aliases.put(alias, properties.asJsonObject()));
        aliases.keySet().removeIf(alias -> alias.contains(index));
        return aliases;
    }

    /** Keeps a search alias whose filter an operator has extended. */
    private Map<String, JsonObject> withSearchAlias(Map<String, JsonObject> aliases) {
        Map<String, JsonObject> all = new HashMap<>(aliases);
        if (!String.valueOf(all.get(name)).contains("fanout.deleted")) {
            all.put(name, objectOf("filter", WITHOUT_TOMBSTONES));
        }
        return all;
    }

    /** A client that may not read the index's description keeps working. */
    JsonObject describeIfAllowed(int generation) throws InterruptedException {
        Reply reply = api.send("GET", "/" + index(generation), null);
        return reply.status() == 403 ? JsonValue.EMPTY_JSON_OBJECT : description(reply, index(generation));
    }

    /**
     * A sink creates an index with both the write alias and its own fields, and a restore can omit the alias. An index
     * without a mapping of the application holds no data, so the sink may use it.
     */
    private boolean isForeign(int generation, JsonObject description) {
        JsonObject mapping = object(description, "mappings");
        boolean isUnused = Set.of("_meta", "properties").containsAll(mapping.keySet())
                && object(mapping, "properties").keySet().stream().allMatch(DocumentEncoder.METADATA::equals);
        return !isUnused
                && !object(description, "aliases").containsKey(writeAlias(generation))
                && !object(mapping, "properties", DocumentEncoder.METADATA, "properties")
                        .containsKey("tenant");
    }

    void refuseForeign(int generation, JsonObject description) {
        if (isForeign(generation, description)) {
            throw new OutageException(
                    "the index '" + index(generation) + "' exists, but this sink did not create it:"
                            + " give the sink another name, or remove that index",
                    null);
        }
    }

    /** Leaves an index that no sink has created, so that a rebuild that it blocks can be cancelled. */
    void drop(int generation) throws InterruptedException {
        if (isForeign(generation, describeIfAllowed(generation))) {
            return;
        }
        Reply reply = api.send("DELETE", "/" + index(generation), null);
        if (!reply.isIndexMissing()) {
            requireAcknowledged(reply, "delete the index " + index(generation));
        }
    }

    void refresh(int generation) throws InterruptedException {
        api.send("POST", "/" + index(generation) + "/_refresh", null).require("refresh " + index(generation));
    }

    private void create(int generation, Map<String, JsonObject> others, JsonObject records)
            throws InterruptedException {
        JsonObjectBuilder aliases = JSON.createObjectBuilder().add(writeAlias(generation), JsonValue.EMPTY_JSON_OBJECT);
        others.forEach(aliases::add);
        earlyBatches.set(String.valueOf(definition.mapping().get("dynamic")).matches(".*(strict|false).*") ? 0 : 100);
        Reply reply = definition.create(api, index(generation), aliases, records);
        if (reply.status() == 400) { // a template may have set the mode
            IndexDefinition.refuseColumnarMode(
                    index(generation), reply.errorReason().replace(index(generation), ""));
        }
        requireAcknowledged(reply, "create the index " + index(generation));
    }

    /** Returns the entries of {@code _meta} for a new index. */
    JsonObject records() {
        String own = installation.get();
        return IndexMeta.NONE
                .with(IndexMeta.OWNERS, creator.equals(IndexOwnership.TEST) ? "" : owners)
                .with(IndexMeta.CREATOR, creator)
                .append(IndexMeta.INSTALLATIONS, own.isEmpty() ? List.of() : List.of(own))
                .all();
    }

    private JsonObject successorOf(int active) throws InterruptedException {
        IndexMeta previous =
                IndexMeta.of(object(api.send("GET", "/" + index(active), null).body(), index(active)));
        return new IndexMeta(records())
                .with(IndexMeta.CHILD, child)
                .append(IndexMeta.PEERS, previous.list(IndexMeta.INSTALLATIONS))
                .append(IndexMeta.REPLACED, previous.list(IndexMeta.REPLACED))
                .append(IndexMeta.REPLACED, previous.list(IndexMeta.APPLIED))
                .append(IndexMeta.REPLACED, List.of(previous.text(IndexDefinition.CHECKSUM)))
                .all();
    }

    /** Returns an index's settings and mapping, or nothing if it is missing, which the next write reports. */
    static JsonObject description(Reply reply, String index) {
        if (reply.status() == 404) {
            return JsonValue.EMPTY_JSON_OBJECT;
        }
        JsonObject members = reply.require("read " + index);
        return object(members, members.size() == 1 ? members.keySet().iterator().next() : index);
    }

    /**
     * The state of the search alias.
     *
     * @param generation the highest generation that has the alias
     * @param lowest the lowest one
     * @param isExact whether the alias covers no other index and hides tombstones
     */
    private record SearchAlias(int generation, int lowest, boolean isExact) {}

    private void requireExact(SearchAlias alias) {
        if (!alias.isExact()) {
            throw new OutageException(
                    "the alias '" + name + "' must refer to " + index(alias.generation()) + " alone, with the filter "
                            + WITHOUT_TOMBSTONES + ": correct the alias, or rebuild the child in place",
                    null);
        }
    }

    int active() throws InterruptedException {
        return searchAlias().generation();
    }

    private SearchAlias searchAlias() throws InterruptedException {
        Reply reply = api.send("GET", "/" + name + "/_alias", null);
        if (reply.isIndexMissing()) {
            return new SearchAlias(NONE, NONE, true);
        }
        JsonObject members = reply.require("read the alias " + name);
        int active = NONE;
        int lowest = NONE;
        boolean exact = members.size() <= 1;
        for (String index : members.keySet()) {
            Matcher own = indexName.matcher(index);
            if (!own.matches()) {
                throw new OutageException(
                        "the name '" + name + "' refers to the index '" + index + "', which this sink did not create:"
                                + " give the sink another name, or remove that index or alias. If a Spring Data repository created it,"
                                + " also set @Document(createIndex = false). To write to that index instead, call existingIndex(..)"
                                + " or set fanout.opensearch.<name>.existing-index=true",
                        null);
            }
            int generation = Integer.parseInt(own.group(1));
            active = Math.max(active, generation);
            lowest = lowest == NONE ? generation : Math.min(lowest, generation);
            // An operator may have extended the filter.
            exact &= !(object(members, index, "aliases").get(name) instanceof JsonObject alias)
                    || object(alias, "filter").toString().contains("fanout.deleted");
        }
        return new SearchAlias(active, lowest, exact);
    }

    private void refuseReplaced(int generation, int active) {
        if (generation < active) {
            throw new OutageException(replaced(generation, active), null);
        }
    }

    String replaced(int generation, int active) {
        return index(generation) + " was replaced by " + index(active) + ". If this persists, give this environment"
                + " another index name (in Spring Boot, set fanout.index-prefix). Only if no other database"
                + " uses the index, as after a restore or for a recreated database or child, delete the index "
                + index(active)
                + " and any other " + name + ".g* by name, and rebuild the child";
    }

    private static void requireAcknowledged(Reply reply, String action) {
        if (!reply.require(action).getBoolean("acknowledged", false)) {
            throw new OutageException("OpenSearch did not confirm in time that it could " + action, null);
        }
    }
}
