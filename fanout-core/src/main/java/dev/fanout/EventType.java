// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Pairs the name of an event type with the class of its payload, so that the compiler checks appends and handlers. Only
 * the name is stored. Immutable.
 *
 * <pre>{@code
 * static final EventType<Placed> PLACED = EventType.of("order.placed", Placed.class);
 *
 * builder.child("mail", c -> c.of("orders").on(PLACED, (placed, event) -> mailer.send(placed.email())));
 *
 * fanout.append(tx, Append.to("order", id).event(PLACED, new Placed(email)));
 * }</pre>
 *
 * <p>A class that implements {@link Projection} uses {@link Filter#of}, {@link #matches} and {@link #decode}.
 *
 * @param <P> the payload's class
 * @since 0.9.0
 */
public final class EventType<P> {

    private final String name;
    private final Class<P> payloadClass;
    private final boolean deletion;

    /** The argument of {@link #deletionOf}, if that has created this type. */
    private final @Nullable String entityType;

    private EventType(String name, Class<P> payloadClass, boolean deletion, @Nullable String entityType) {
        this.entityType = entityType;
        this.name = Names.checkPrintable("event type", name);
        this.payloadClass = Objects.requireNonNull(payloadClass, "payloadClass");
        this.deletion = deletion;
        if (payloadClass.isPrimitive()) {
            throw new IllegalArgumentException(
                    "event type '" + name + "' has the primitive class " + payloadClass + "; use its wrapper class");
        }
        if (name.equals("*") || name.endsWith(".*")) {
            throw new IllegalArgumentException("event type '" + name
                    + "' is a pattern; declare each type, or give a Projection the filter Filter.type(..)");
        }
    }

    /**
     * Declares an event type.
     *
     * @param <P> the payload's class
     * @param name the exact name, such as {@code order.placed}; 1 to 127 printable characters
     * @param payloadClass the payload's class, or {@code Void.class} for none
     * @return the type
     * @throws IllegalArgumentException if the name is invalid or a pattern, or the class is primitive
     */
    public static <P> EventType<P> of(String name, Class<P> payloadClass) {
        return new EventType<>(name, payloadClass, false, null);
    }

    /**
     * Declares a type whose events are appended as {@linkplain Append#deleted(String, Object) tombstones}.
     *
     * @param <P> the payload's class
     * @param name the exact name, such as {@code order.cancelled}
     * @param payloadClass the payload's class, or {@code Void.class} for none
     * @return the type
     * @throws IllegalArgumentException as {@link #of} does
     */
    public static <P> EventType<P> deletion(String name, Class<P> payloadClass) {
        return new EventType<>(name, payloadClass, true, null);
    }

    /**
     * Returns the type of the tombstones that {@link Append#deleted()} and {@link Fanout#erase} write.
     *
     * @param entityType the entity type, such as {@code order}
     * @return the type {@code <entity type>.deleted}, which has no payload
     * @throws IllegalArgumentException if the name is invalid
     */
    public static EventType<Void> deletionOf(String entityType) {
        return new EventType<>(
                Names.checkPrintable("entity type", entityType) + ".deleted", Void.class, true, entityType);
    }

    /** {@return the stored name} */
    public String name() {
        return name;
    }

    /** {@return the payload's class} */
    public Class<P> payloadClass() {
        return payloadClass;
    }

    /**
     * {@return whether an event has this type's name}
     *
     * @param event the event
     */
    public boolean matches(Event event) {
        return name.equals(event.type());
    }

    /**
     * Decodes an event's payload.
     *
     * @param event an event of this type
     * @return the payload; null only for {@code Void}, or if the event has no payload, like a default tombstone
     * @throws IllegalArgumentException if the event has another type
     * @throws CodecException if the payload does not fit the class
     */
    @SuppressWarnings("NullAway") // a typed append refuses null, so callers need no check for their own events
    public P decode(Event event) {
        if (!matches(event)) {
            throw new IllegalArgumentException("the event has the type '" + event.type() + "', not '" + name
                    + "'; call matches(event) first, because an erasure passes every filter");
        }
        return payloadClass == Void.class ? null : event.payload().as(payloadClass);
    }

    @Nullable
    String entityType() {
        return entityType;
    }

    boolean isDeletion() {
        return deletion;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof EventType<?> that
                && name.equals(that.name)
                && payloadClass == that.payloadClass
                && deletion == that.deletion;
    }

    @Override
    public int hashCode() {
        return name.hashCode();
    }

    /** Returns the name. */
    @Override
    public String toString() {
        return name;
    }
}
