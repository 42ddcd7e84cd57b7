// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Converts events of one type and {@linkplain Event#revision() revision} to the next revision, or to another type, when
 * they are read. The stored event is unchanged. Register upcasters with {@link FanoutBuilder#upcaster}. Immutable.
 *
 * <pre>{@code
 * Upcaster.ofMap("order.placed", 1, payload -> payload.put("currency", "EUR"))
 * }</pre>
 *
 * <p>The upcasters of a type form a chain from revision 1. Filters, projections and queue handlers receive the end of
 * the chain. Tombstones are upcast too, except those of an {@linkplain Event#erased() erasure}. A tombstone whose payload
 * is {@code null} keeps it if the conversion throws.
 *
 * <p>A tombstone without a revision passes a child's filter if its stored or its upcast form does. A node gives up a child
 * at a tombstone of a newer revision only if the header {@code fanout-revision-of} holds the tombstone's type, which an
 * append from Java sets.
 *
 * <p>Let an upcaster set the keys that the payload's class computes. Suppose that a constructor computes the field {@code
 * tax} from {@code amount}, and an upcaster changes only the amount. The Jackson codecs then treat the fields that Jackson
 * writes but does not read as follows. An upcaster that only renames or moves properties changes none of them.
 *
 * <ul>
 *   <li>An id, a final value that a constructor without parameters sets, and a field that the change does not affect keep
 *       their stored values.
 *   <li>With Jackson 2, so does every stored field of a class without a builder.
 *   <li>Any other field, such as {@code tax}, is computed anew, and the codec warns once.
 * </ul>
 *
 * <p>A conversion must be thread-safe, fast, and depend only on the event. If it throws, fanout retries the event as
 * after any failure, and uses up no {@link ChildSpec#maxAttempts(int) attempts}.
 *
 * <p>An upcaster cannot split, merge or drop events, and entity state is not upcast. Each child upcasts for itself; results
 * are not cached. Do not copy the header {@code fanout-revision} from a received event to a new one. A child stops at a
 * revision that no node knows, and the node logs why. To continue, deploy upcasters up to that revision; they may leave the
 * payload unchanged.
 */
public final class Upcaster {

    private final String type;
    private final int revision;
    private final String targetType;
    private final int targetRevision;
    private final BiFunction<Event, Codec, String> conversion;

    private Upcaster(
            String type,
            int revision,
            String targetType,
            int targetRevision,
            BiFunction<Event, Codec, String> conversion) {
        this.type = Names.checkPrintable("event type", type);
        this.revision = Revisions.check(revision);
        this.targetType = Names.checkPrintable("event type", targetType);
        this.targetRevision = Revisions.check(targetRevision);
        this.conversion = conversion;
    }

    /**
     * Creates an upcaster that builds the new payload from the event. The function can decode the old payload to any
     * class that the codec reads, including a Jackson tree. A returned map, collection or tree is written as it is,
     * whatever the settings of the codec's mapper. The codec writes only the other objects in it, such as an {@code Instant}.
     *
     * @param type the event type
     * @param revision the revision that it reads, from 1; it produces the next one
     * @param conversion returns the object to encode as the new payload, or a {@link Payload}; never null. A {@code
     *     String} becomes a JSON string, so use {@link #ofJson} for JSON text
     * @return the upcaster
     * @throws IllegalArgumentException if the type or revision is invalid
     */
    public static Upcaster of(String type, int revision, Function<Event, ?> conversion) {
        Objects.requireNonNull(conversion, "conversion");
        return new Upcaster(type, revision, type, revision + 1, (event, codec) -> {
            Object result = requireResult(conversion.apply(event));
            return result instanceof Payload payload ? payload.json() : codec.encodeUpcast(result);
        });
    }

    /**
     * Creates an upcaster that edits a JSON object in place. Objects are mutable maps and arrays are mutable lists. A
     * whole number that fits is a {@code Long}, and any other number is a {@code BigDecimal}, so no digit is lost.
     *
     * @param type the event type
     * @param revision the revision that it reads, from 1; it produces the next one
     * @param edit changes the map, which is then written as the new payload, as in {@link #of}
     * @return the upcaster
     * @throws IllegalArgumentException if the type or revision is invalid
     */
    public static Upcaster ofMap(String type, int revision, java.util.function.Consumer<Map<String, Object>> edit) {
        Objects.requireNonNull(edit, "edit");
        return of(type, revision, event -> {
            Map<String, Object> members = JsonTrees.readObject(event.payload().json());
            edit.accept(members);
            return members;
        });
    }

    /**
     * Creates an upcaster that converts JSON text.
     *
     * @param type the event type
     * @param revision the revision that it reads, from 1; it produces the next one
     * @param conversion returns the new payload as one JSON document
     * @return the upcaster
     * @throws IllegalArgumentException if the type or revision is invalid
     */
    public static Upcaster ofJson(String type, int revision, UnaryOperator<String> conversion) {
        Objects.requireNonNull(conversion, "conversion");
        return new Upcaster(type, revision, type, revision + 1, (event, codec) -> {
            String json = requireResult(conversion.apply(event.payload().json()));
            codec.check(json);
            return json;
        });
    }

    /**
     * Creates an upcaster that renames a type and keeps the payload.
     *
     * @param type the old event type
     * @param revision the last revision of the old type
     * @param newType the new event type
     * @param newRevision the revision of the new type that has the same payload; 1 for a new name
     * @return the upcaster
     * @throws IllegalArgumentException if a type or revision is invalid, or the types are equal
     */
    public static Upcaster rename(String type, int revision, String newType, int newRevision) {
        return of(type, revision, Event::payload).renameTo(newType, newRevision);
    }

    /**
     * Returns a copy whose result is an event of another type, instead of the next revision of the same type.
     *
     * @param newType the new event type
     * @param newRevision the revision of the new type that the converted payload has; 1 for a new name
     * @return the upcaster
     * @throws IllegalArgumentException if the type or revision is invalid, or the type is the old one
     */
    @CheckReturnValue
    public Upcaster renameTo(String newType, int newRevision) {
        if (type.equals(newType)) {
            throw new IllegalArgumentException(
                    "an upcaster renames '" + type + "' to itself: name another type, or omit the rename");
        }
        return new Upcaster(type, revision, newType, newRevision, conversion);
    }

    /** {@return the event type that this upcaster reads} */
    public String type() {
        return type;
    }

    /** {@return the revision that this upcaster reads} */
    public int revision() {
        return revision;
    }

    /** {@return the event type of the result} */
    public String targetType() {
        return targetType;
    }

    /** {@return the revision of the result} */
    public int targetRevision() {
        return targetRevision;
    }

    /**
     * Converts one event, as the engine does. Use it to test an upcaster.
     *
     * @param event an event of this upcaster's type and revision, which this method does not check
     * @param codec the codec of the new payload
     * @return the event with the new type, revision and payload
     * @throws CodecException if the old payload cannot be decoded, or the new one is not JSON
     */
    public Event apply(Event event, Codec codec) {
        Payload payload = convert(event, codec);
        Map<String, String> headers = new HashMap<>(event.headers());
        if (targetRevision == 1) {
            headers.remove(Event.REVISION_HEADER);
        } else {
            headers.put(Event.REVISION_HEADER, Integer.toString(targetRevision));
        }
        return new Event(
                event.id(),
                event.entity(),
                event.version(),
                targetType,
                payload,
                headers,
                event.occurredAt(),
                event.deleted(),
                event.incarnation(),
                event.tenantSequence(),
                event.replayed());
    }

    private Payload convert(Event event, Codec codec) {
        try {
            return event.payload().upcastTo(conversion.apply(event, codec), codec);
        } catch (RuntimeException failure) {
            // A default tombstone can share its type with tombstones that have data, but has nothing to convert.
            if (event.deleted() && event.payload().json().strip().equals("null")) {
                return event.payload();
            }
            throw failure;
        }
    }

    private static <R> R requireResult(@Nullable R result) {
        if (result == null) {
            throw new CodecException("the conversion returned null: return the new payload", null);
        }
        return result;
    }

    @Override
    public String toString() {
        return "upcaster from '" + type + "' revision " + revision + " to "
                + (type.equals(targetType) ? "" : "'" + targetType + "' ") + "revision " + targetRevision;
    }
}
