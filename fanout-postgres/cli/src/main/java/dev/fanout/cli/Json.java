// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Payload;
import java.io.StringWriter;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;

/** Builds the JSON output. Commands spell out each field name, so that a change to a Java type cannot rename one. */
final class Json {

    private Json() {}

    /** Returns a modifiable object from alternating names and values. An empty {@link Optional} becomes null. */
    static Map<String, Object> object(Object... namesAndValues) {
        Map<String, Object> object = new LinkedHashMap<>();
        for (int i = 0; i < namesAndValues.length; i += 2) {
            object.put((String) namesAndValues[i], namesAndValues[i + 1]);
        }
        return object;
    }

    /** Includes the headers only with the payload, because they can also hold personal data. */
    static Map<String, Object> event(Event event, boolean payloads) {
        Map<String, Object> object = object(
                "id",
                event.id(),
                "entity",
                event.entity(),
                "version",
                event.version(),
                "type",
                event.type(),
                "occurredAt",
                event.occurredAt(),
                "deleted",
                event.deleted(),
                "erased",
                event.erased());
        if (payloads) {
            object.put("headers", new TreeMap<>(event.headers()));
            object.put("payload", event.payload());
        }
        return object;
    }

    /** Returns one line, without any character that a terminal would interpret. */
    static String write(Object value) {
        StringWriter text = new StringWriter();
        try (JsonGenerator generator = new JsonFactory().createGenerator(ObjectWriteContext.empty(), text)) {
            write(generator, value);
        }
        // The remaining control characters are all inside strings, where these escapes are valid JSON.
        return Text.escape(text.toString());
    }

    private static void write(JsonGenerator generator, Object value) {
        switch (value) {
            case Map<?, ?> map -> {
                generator.writeStartObject();
                map.forEach((name, field) -> write(generator.writeName(name.toString()), field));
                generator.writeEndObject();
            }
            case Collection<?> elements -> {
                generator.writeStartArray();
                elements.forEach(element -> write(generator, element));
                generator.writeEndArray();
            }
            case Optional<?> optional ->
                optional.ifPresentOrElse(present -> write(generator, present), generator::writeNull);
            case EntityRef entity ->
                write(generator, object("tenant", entity.tenant(), "type", entity.type(), "id", entity.id()));
            case Payload payload -> generator.writeRawValue(oneLine(payload));
            case Duration duration -> generator.writeNumber(duration.toMillis());
            case Number number -> generator.writeNumber(number.longValue());
            case Boolean flag -> generator.writeBoolean(flag);
            default ->
                generator.writeString(value instanceof Enum<?> constant ? Text.label(constant) : value.toString());
        }
    }

    /** Keeps numbers exactly as stored. JSON allows these characters only between tokens. */
    static String oneLine(Payload payload) {
        return payload.json().replaceAll("[\n\r\t]+", " ");
    }
}
