// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Describes the events and state to append to one entity. Immutable: each modifying method returns a copy. State and
 * payload objects are encoded by {@code Fanout.append}, so do not change them before that call.
 *
 * <pre>{@code
 * Append.to("asset", assetId)
 *         .expecting(7)
 *         .state(asset)
 *         .event("asset.renamed", new Renamed("pump-7"));
 * }</pre>
 */
public final class Append {

    private static final int MAX_HEADER = 8192;
    private static final int MAX_KEY = 200;

    private final Draft fields;

    /** Says whether the caller has named the tenant, has omitted it, or has taken it from the thread's context. */
    enum TenantSource {
        NAMED,
        OMITTED,
        CONTEXT
    }

    /**
     * A JSON document, given either as text or as an object to encode.
     *
     * @param json the JSON text, or null if the caller gave an object
     * @param value the object to encode if {@code json} is null; may be null
     */
    public record Content(@Nullable String json, @Nullable Object value) {

        /**
         * Returns the document as JSON that the database can store.
         *
         * @param codec the codec that encodes an object or validates text
         * @return the JSON text
         * @throws CodecException if the document is not valid JSON, or cannot be encoded or stored
         */
        public String encode(Codec codec) {
            if (json == null) {
                return codec.encode(value);
            }
            codec.check(json);
            return json;
        }
    }

    /**
     * An event to append.
     *
     * @param type the event type
     * @param payload the event data
     * @param deleted whether it is a tombstone
     */
    public record NewEvent(String type, Content payload, boolean deleted) {}

    private Append(Draft draft) {
        draft.events = List.copyOf(draft.events);
        draft.headers = Map.copyOf(draft.headers);
        draft.streams = Set.copyOf(draft.streams);
        this.fields = draft;
    }

    /**
     * Creates an append to an entity of the default tenant. The engine refuses it while another tenant is {@linkplain
     * DeliveryContext#currentTenant current}, unless the type's {@code @FanoutEvent} classes have {@code tenant = "'default'"}.
     *
     * @param type the entity's type
     * @param id the entity's id
     * @return an append without events
     * @throws IllegalArgumentException if a name is invalid
     */
    public static Append to(String type, String id) {
        return to(EntityRef.of(type, id)).with(TenantSource.OMITTED);
    }

    /**
     * Creates an append to an entity.
     *
     * @param entity the entity
     * @return an append without events
     */
    public static Append to(EntityRef entity) {
        return new Append(new Draft(Objects.requireNonNull(entity, "entity")));
    }

    /**
     * Requires the entity to have this version before the first event of this append (optimistic concurrency).
     *
     * @param version the version, 0 for an entity that must not exist yet
     * @return the append
     * @throws IllegalArgumentException if the version is negative
     */
    @CheckReturnValue
    public Append expecting(long version) {
        if (version < 0) {
            throw new IllegalArgumentException("expecting version " + version + ": versions start at 0 (absent)");
        }
        return with(draft -> draft.expecting = OptionalLong.of(version));
    }

    /**
     * Sets the version of the application's own row. It must increase with each append to the entity and may have
     * gaps. An append that does not increase it fails with {@link VersionConflictException}.
     *
     * <p>JPA's {@code @Version} does not qualify: it stays the same on an update that changes nothing, on a delete, and
     * between two appends. With JPA, omit the source version, and flush and lock the row before the append.
     *
     * @param version the row's version
     * @return the append
     */
    @CheckReturnValue
    public Append sourceVersion(long version) {
        return with(draft -> draft.sourceVersion = OptionalLong.of(version));
    }

    /**
     * Writes the entity's state row, which {@link Fanout#find} reads.
     *
     * @param value the object to encode as the whole new state; null for the JSON value {@code null}
     * @return the append
     */
    @CheckReturnValue
    public Append state(@Nullable Object value) {
        return withState(new Content(null, value));
    }

    /**
     * Writes the entity's state row from JSON text.
     *
     * @param json the whole new state
     * @return the append
     */
    @CheckReturnValue
    public Append stateJson(String json) {
        return withState(new Content(Objects.requireNonNull(json, "json"), null));
    }

    /**
     * Adds an event. A {@code String} payload becomes a JSON string, so use {@link #eventJson} for JSON text.
     *
     * @param type the event type, such as {@code asset.renamed}; 1 to 127 printable characters
     * @param payload the object to encode as the payload; null for the JSON value {@code null}
     * @return the append
     * @throws IllegalArgumentException if the type is not a valid name
     */
    @CheckReturnValue
    public Append event(String type, @Nullable Object payload) {
        return withEvent(type, new Content(null, payload), false);
    }

    /**
     * Adds an event of a declared type for each payload. For an {@link EventType#deletion}, it adds a tombstone and
     * clears the state.
     *
     * @param <P> the payload's class
     * @param type the event type
     * @param payload the object to encode as the payload; null only for {@code Void}
     * @param more the payloads of further events
     * @return the append
     * @throws IllegalArgumentException if a payload is missing
     * @since 0.9.0
     */
    @SafeVarargs // With fixed arity, event(row.get("type"), ..) would be ambiguous for a generic get.
    @CheckReturnValue
    public final <P> Append event(EventType<P> type, @Nullable P payload, P... more) {
        if (payload == null && type.payloadClass() != Void.class) {
            throw new IllegalArgumentException("the payload of '" + type + "' is null; pass a "
                    + type.payloadClass().getName() + ", or declare the type with Void.class");
        }
        Append result = withEvent(type.name(), new Content(null, payload), type.isDeletion());
        for (P next : more) {
            result = result.event(type, next);
        }
        return result;
    }

    /**
     * Adds an event with JSON text as its payload.
     *
     * @param type the event type
     * @param json the event data
     * @return the append
     * @throws IllegalArgumentException if the type is not a valid name
     */
    @CheckReturnValue
    public Append eventJson(String type, String json) {
        return withEvent(type, new Content(Objects.requireNonNull(json, "json"), null), false);
    }

    /**
     * Adds a tombstone of type {@code <entity type>.deleted} with the JSON value {@code null}, and clears the state. A
     * later append to the entity recreates it with the next version.
     *
     * @return the append
     * @throws IllegalArgumentException if the entity's type has more than 119 characters: use {@link #deleted(String,
     *     Object)} instead
     */
    @CheckReturnValue
    public Append deleted() {
        String type = entity().type() + ".deleted";
        if (type.length() > Names.MAX_NAME) {
            throw new IllegalArgumentException("entity type '" + entity().type()
                    + "' is too long for the tombstone type '" + "<entity type>.deleted' of at most " + Names.MAX_NAME
                    + " characters: name one with deleted(type, payload)");
        }
        return deleted(type, null);
    }

    /**
     * Adds a tombstone and clears the state. A later append to the entity recreates it with the next version.
     *
     * @param type the event type
     * @param payload the object to encode as the payload; null for the JSON value {@code null}
     * @return the append
     * @throws IllegalArgumentException if the type is not a valid name
     */
    @CheckReturnValue
    public Append deleted(String type, @Nullable Object payload) {
        return withEvent(type, new Content(null, payload), true);
    }

    /**
     * Adds a header to every event of this append. Sinks {@linkplain Event#withoutLocalHeaders() omit it} if its name
     * starts with {@code local-} or {@code mdc-}.
     *
     * @param name the header's name; 1 to 127 printable characters
     * @param value the header's value; 0 to 8,192 characters
     * @return the append
     * @throws IllegalArgumentException if either is invalid
     */
    @CheckReturnValue
    public Append header(String name, String value) {
        Names.checkPrintable("header name", name);
        Names.checkText("value of header " + name, value, 0, MAX_HEADER);
        if (name.equals(Event.REVISION_HEADER) && Revisions.parse(value) == 0) {
            throw new IllegalArgumentException(
                    "invalid value of header " + name + " " + Texts.quoted(value) + ": " + Revisions.RULE);
        }
        if (name.equals(Event.ERASED_HEADER)) {
            throw new IllegalArgumentException(
                    "header " + name + " is reserved for erased events: call Fanout.erase, or use another name");
        }
        return with(draft -> draft.headers.put(name, value));
    }

    /**
     * States the {@linkplain Event#revision() revision} of every event of this append. Without it, each event gets the
     * current revision of its type: the highest that this process's {@link Upcaster}s know.
     *
     * @param revision the revision, from 1. A process that does not know it leaves the events to other processes
     * @return the append
     * @throws IllegalArgumentException if the revision is out of range
     */
    @CheckReturnValue
    public Append revision(int revision) {
        return header(Event.REVISION_HEADER, Integer.toString(Revisions.check(revision)));
    }

    /**
     * Makes the append idempotent. Only the first append to the entity with this key writes events. Later ones return
     * the same events, with {@link Appended#repeated()} set. A key is kept as long as its events.
     *
     * @param key the idempotency key, such as the id of the command that caused the append; 1 to 200 characters
     * @return the append
     * @throws IllegalArgumentException if the key is empty, too long, or cannot be stored
     */
    @CheckReturnValue
    public Append key(String key) {
        return with(draft -> draft.key = Optional.of(Names.checkText("idempotency key", key, MAX_KEY)));
    }

    /**
     * Publishes the events to the given streams instead of the streams that carry the entity's type.
     *
     * <p>A stream that has a parent accepts no appends. A running node is notified when a stream gets a parent. A
     * process that only appends checks every ten seconds, in the transaction of such an append, which then takes three
     * more round trips.
     *
     * @param stream a declared stream
     * @param more further declared streams
     * @return the append
     */
    @CheckReturnValue
    public Append publish(String stream, String... more) {
        Draft draft = new Draft(fields);
        draft.streams.add(Names.check("stream", stream));
        for (String other : Objects.requireNonNull(more, "more")) {
            draft.streams.add(Names.check("stream", other));
        }
        return new Append(draft);
    }

    /**
     * Stores the events in the history without publishing them to any stream. Without this option, an append that
     * reaches no stream is refused, so that a missing route does not go unnoticed. An append that also calls {@link
     * #publish} is refused.
     *
     * @return the append
     */
    @CheckReturnValue
    public Append historyOnly() {
        return with(draft -> draft.historyOnly = true);
    }

    /** {@return the target entity} */
    public EntityRef entity() {
        return fields.entity;
    }

    @Override
    public String toString() {
        return "append of " + events().size() + " event(s) to " + entity();
    }

    /**
     * Returns the version that the entity must have before this append.
     *
     * @return the version, or empty if not set
     */
    public OptionalLong expecting() {
        return fields.expecting;
    }

    /**
     * Returns the version of the application's own row.
     *
     * @return the version, or empty if not set
     */
    public OptionalLong sourceVersion() {
        return fields.sourceVersion;
    }

    /**
     * Returns the entity's new state.
     *
     * @return the state, if this append writes one
     */
    public Optional<Content> state() {
        return fields.state;
    }

    /**
     * Returns the events in order.
     *
     * @return the events, unmodifiable
     */
    public List<NewEvent> events() {
        return fields.events;
    }

    /**
     * Returns the headers of every event.
     *
     * @return the headers, unmodifiable
     */
    public Map<String, String> headers() {
        return fields.headers;
    }

    /**
     * Returns the idempotency key.
     *
     * @return the key, if there is one
     */
    public Optional<String> key() {
        return fields.key;
    }

    /** {@return the streams given to {@link #publish}; empty if the entity's type selects the streams} */
    public Set<String> streams() {
        return fields.streams;
    }

    /** {@return whether {@link #historyOnly()} was called} */
    public boolean isHistoryOnly() {
        return fields.historyOnly;
    }

    TenantSource tenantSource() {
        return fields.tenantSource;
    }

    Append with(TenantSource source) {
        return with(draft -> draft.tenantSource = source);
    }

    private Append withState(Content content) {
        return with(draft -> draft.state = Optional.of(content));
    }

    private Append withEvent(String type, Content payload, boolean deleted) {
        return with(
                draft -> draft.events.add(new NewEvent(Names.checkPrintable("event type", type), payload, deleted)));
    }

    private Append with(Consumer<Draft> change) {
        Draft draft = new Draft(fields);
        change.accept(draft);
        return new Append(draft);
    }

    /** The fields of an append. They MUST NOT change once an append holds them. */
    private static final class Draft {
        private final EntityRef entity;
        private OptionalLong expecting = OptionalLong.empty();
        private OptionalLong sourceVersion = OptionalLong.empty();
        private Optional<Content> state = Optional.empty();
        private List<NewEvent> events = new ArrayList<>(1);
        private Map<String, String> headers = new LinkedHashMap<>();
        private Optional<String> key = Optional.empty();
        private Set<String> streams = new LinkedHashSet<>();
        private boolean historyOnly;
        private TenantSource tenantSource = TenantSource.NAMED;

        Draft(EntityRef entity) {
            this.entity = entity;
        }

        Draft(Draft from) {
            entity = from.entity;
            expecting = from.expecting;
            sourceVersion = from.sourceVersion;
            state = from.state;
            events.addAll(from.events);
            headers.putAll(from.headers);
            key = from.key;
            streams.addAll(from.streams);
            historyOnly = from.historyOnly;
            tenantSource = from.tenantSource;
        }
    }
}
