// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.lang.reflect.Type;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A JSON document and the codec that decodes it.
 *
 * <p>PostgreSQL stores documents as {@code jsonb}, which preserves members and values but not white space, member order
 * or duplicate members (the last one wins).
 *
 * <p>Immutable and thread-safe. Two payloads are equal if their text is equal.
 */
public final class Payload {

    private static final Pattern QUOTED_JSON = Pattern.compile("\"(?: |\\\\[nrt]){0,200}[{\\[]");

    private final String json;
    private final Codec codec;
    private final String original;

    private Payload(String json, Codec codec, String original) {
        this.json = Objects.requireNonNull(json, "json");
        this.codec = Objects.requireNonNull(codec, "codec");
        this.original = original;
    }

    /**
     * Creates a payload from text that is known to be JSON.
     *
     * @param json the document
     * @param codec the codec that decodes it
     * @return the payload
     */
    public static Payload of(String json, Codec codec) {
        return new Payload(json, codec, json);
    }

    Payload asNull() {
        return of("null", codec);
    }

    /** Returns an upcaster's result. The same text, as after a rename, decodes as it did before. */
    Payload upcastTo(String newJson, Codec newCodec) {
        return new Payload(newJson, newCodec, original);
    }

    /**
     * Returns the document as text.
     *
     * @return the JSON text, never null; the JSON value {@code null} is the text {@code "null"}
     */
    public String json() {
        return json;
    }

    /**
     * Decodes the document.
     *
     * @param <P> the target type
     * @param type the target class
     * @return the decoded object; null for the JSON value {@code null}
     * @throws CodecException if the document does not fit the class
     */
    public <P> @Nullable P as(Class<P> type) {
        return json.equals(original) ? decode(() -> codec.decode(json, type)) : as((Type) type);
    }

    /**
     * Decodes the document to a type that may be generic. Any type token supplies the type, for example {@code new
     * TypeReference<List<Item>>() {}.getType()}.
     *
     * @param <P> the type that {@code type} describes; the compiler cannot check this
     * @param type the target type
     * @return the decoded object; null for the JSON value {@code null}
     * @throws CodecException if the document does not fit the type, or the codec does not support generic types
     */
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
    public <P> @Nullable P as(Type type) {
        Objects.requireNonNull(type, "type");
        return (P) decode(() ->
                json.equals(original) ? codec.decodeGeneric(json, type) : codec.decodeUpcast(original, json, type));
    }

    private <P> @Nullable P decode(Supplier<@Nullable P> decoder) {
        try {
            return decoder.get();
        } catch (CodecException failure) {
            if (!QUOTED_JSON.matcher(json).lookingAt()) {
                throw failure;
            }
            throw new CodecException(
                    failure.getMessage() + ". The document is a string that holds JSON text: append such text with"
                            + " eventJson(..) or stateJson(..), not event(..) or state(..)",
                    failure.getCause());
        }
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Payload that && json.equals(that.json);
    }

    @Override
    public int hashCode() {
        return json.hashCode();
    }

    /** Returns the JSON text. */
    @Override
    public String toString() {
        return json;
    }
}
