// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import dev.fanout.Codec;
import java.math.BigDecimal;
import java.util.Collection;
import java.util.HexFormat;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/**
 * Writes maps, collections and the trees of both Jackson versions as they are. They hold stored JSON, to which a mapper
 * would apply its settings a second time. Either version may be absent.
 */
final class Trees {

    private Trees() {}

    /** Writes a tree. The codec writes the other objects in it, and a value that is no tree. */
    static String encode(Codec codec, Object value) {
        if (!(value instanceof Map || value instanceof Collection || isNode(value.getClass()))) {
            return codec.encode(value);
        }
        String json = write(value, codec);
        codec.check(json);
        return json;
    }

    private static String write(@Nullable Object value, Codec codec) {
        return switch (value) {
            case null -> "null";
            case String text -> quoted(text);
            case Boolean _, Long _, Integer _, BigDecimal _ -> value.toString();
            case Map<?, ?> map
            when map.keySet().stream().allMatch(String.class::isInstance) -> object(map.entrySet(), codec);
            case Collection<?> collection -> array(collection, codec);
            case Object node when isNode(node.getClass()) -> node(node, codec);
            default -> codec instanceof JacksonCodec jackson ? jackson.encodeMember(value) : codec.encode(value);
        };
    }

    private static String node(Object node, Codec codec) {
        if (Codecs.isSubclass(node.getClass(), ForeignTreeTextConverter.JACKSON2_NODE)) {
            if (node instanceof com.fasterxml.jackson.databind.node.ObjectNode object) {
                return object(object.properties(), codec);
            } else if (node instanceof com.fasterxml.jackson.databind.node.ArrayNode) {
                return array((Iterable<?>) node, codec);
            } else if (node instanceof com.fasterxml.jackson.databind.node.POJONode pojo) {
                return write(pojo.getPojo(), codec);
            }
        } else if (node instanceof tools.jackson.databind.node.ObjectNode object) {
            return object(object.properties(), codec);
        } else if (node instanceof tools.jackson.databind.node.ArrayNode) {
            return array((Iterable<?>) node, codec);
        } else if (node instanceof tools.jackson.databind.node.POJONode pojo) {
            return write(pojo.getPojo(), codec);
        }
        return ForeignTreeTextConverter.write(node);
    }

    private static String object(Set<? extends Map.Entry<?, ?>> members, Codec codec) {
        StringJoiner json = new StringJoiner(",", "{", "}");
        members.forEach(member -> json.add(write(member.getKey(), codec) + ":" + write(member.getValue(), codec)));
        return json.toString();
    }

    private static String array(Iterable<?> elements, Codec codec) {
        StringJoiner json = new StringJoiner(",", "[", "]");
        elements.forEach(element -> json.add(write(element, codec)));
        return json.toString();
    }

    private static String quoted(String text) {
        StringBuilder json = new StringBuilder(text.length() + 2).append('"');
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            int named = "\"\\\b\f\n\r\t".indexOf(c);
            if (named >= 0) {
                json.append('\\').append("\"\\bfnrt".charAt(named));
            } else if (c < ' ') {
                json.append("\\u").append(HexFormat.of().withUpperCase().toHexDigits(c));
            } else {
                json.append(c);
            }
        }
        return json.append('"').toString();
    }

    private static boolean isNode(Class<?> type) {
        return Codecs.isSubclass(type, ForeignTreeTextConverter.JACKSON2_NODE)
                || Codecs.isSubclass(type, ForeignTreeTextConverter.JACKSON3_NODE);
    }

    /**
     * Returns whether a codec that unwraps root values reads the whole document instead. It does for a map or a tree that
     * was not written from that class, because Jackson would reject the root name.
     */
    static boolean includesWrapper(Class<?> target, String json) {
        return (isNode(target)
                        || (Map.class.isAssignableFrom(target)
                                && target.getName().startsWith("java.")))
                && !json.startsWith('"' + target.getSimpleName() + '"', json.indexOf('"'));
    }
}
