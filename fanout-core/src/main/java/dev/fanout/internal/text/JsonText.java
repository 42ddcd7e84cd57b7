// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.text;

import dev.fanout.CodecException;
import java.util.function.Function;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonReadFeature;

/**
 * Reads and quotes JSON independently of the application's codec, with jackson-core's streaming parser. MUST NOT use
 * databind, which does not link with the older jackson-annotations of Quarkus 3.33.
 */
public final class JsonText {

    /**
     * Has no limits of its own: the append enforces {@code Settings.payloadBytes}, and a stored payload that the parser
     * refused would pass no filter. For that reason it has no table of names either, which refuses colliding hashes. A
     * filter's path or value may contain a control character as it is.
     */
    private static final JsonFactory FACTORY = JsonFactory.builder()
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNestingDepth(Integer.MAX_VALUE)
                    .maxNameLength(Integer.MAX_VALUE)
                    .maxStringLength(Integer.MAX_VALUE)
                    .maxNumberLength(Integer.MAX_VALUE)
                    .build())
            .disable(JsonFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
            .enable(JsonReadFeature.ALLOW_UNESCAPED_CONTROL_CHARS)
            .build();

    private JsonText() {}

    /**
     * Calls {@code reader} with a parser that is at the first token.
     *
     * @throws CodecException if the part of the text that was read is not JSON
     */
    public static <T> T read(String json, Function<JsonParser, T> reader) {
        try (JsonParser parser = FACTORY.createParser(ObjectReadContext.empty(), json)) {
            try {
                require(parser.nextToken() != null, parser, "a value expected");
                return reader.apply(parser);
            } catch (JacksonException failure) {
                // Jackson's message quotes the payload, so it is neither copied nor the cause.
                throw malformed(parser, "a syntax error");
            }
        }
    }

    /** Throws a {@link CodecException} with the reason and the parser's position, unless the condition holds. */
    public static void require(boolean condition, JsonParser parser, String why) {
        if (!condition) {
            throw malformed(parser, why);
        }
    }

    /** Returns an exception with the reason and the parser's position. */
    public static CodecException malformed(JsonParser parser, String why) {
        long at = parser.currentLocation().getCharOffset();
        return new CodecException("it is not JSON: " + why + " at character " + at, null);
    }

    /**
     * Returns the current token as {@code json} spells it, with its quotes and escapes, and moves to the next token.
     *
     * @param limit a longer token is cut after one more character, so that a huge string is never copied
     */
    public static String takeSource(JsonParser parser, String json, int limit) {
        String fixed = parser.currentToken().asString(); // a bracket, true, false or null
        if (fixed != null) {
            parser.nextToken();
            return fixed;
        }
        int begin = (int) parser.currentTokenLocation().getCharOffset();
        int end = parser.nextToken() == null
                ? json.length()
                : (int) parser.currentTokenLocation().getCharOffset();
        while (",: \t\r\n".indexOf(json.charAt(end - 1)) >= 0) {
            end--;
        }
        return json.substring(begin, end - begin > limit ? begin + limit + 1 : end);
    }

    /**
     * Writes text as a JSON string. Stored filters and the headers of timers have these escapes, which differ from
     * Jackson's for control characters.
     */
    public static String quoted(String text) {
        StringBuilder json = new StringBuilder(text.length() + 2).append('"');
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c == '"' || c == '\\') {
                json.append('\\').append(c);
            } else if (c < ' ') {
                json.append("\\u00").append(Character.forDigit(c >> 4, 16)).append(Character.forDigit(c & 15, 16));
            } else {
                json.append(c);
            }
        }
        return json.append('"').toString();
    }
}
