// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import dev.fanout.EntityRef;
import org.jspecify.annotations.Nullable;

/**
 * Maps entities to keys of the form {@code name:tenant:type:id}, and back.
 *
 * <p>The last three parts contain no colon, so keys are unambiguous even if one sink's name extends another's. No part
 * contains a brace, which a cluster would read as a hash tag that puts many keys into one slot.
 */
final class KeyLayout {

    private final String prefix;

    KeyLayout(String name) {
        this.prefix = encode(name).replace("%3A", ":") + ":";
    }

    String prefix() {
        return prefix;
    }

    String key(EntityRef entity) {
        return prefix + encode(entity.tenant()) + ":" + encode(entity.type()) + ":" + encode(entity.id());
    }

    /** Returns the key of a marker. Its hash tag selects the slot, and keeps it apart from every sink's entities. */
    String marker(int number) {
        return prefix + "marker{" + number + "}";
    }

    /** Returns the start of the hashes that belong to custom keys. No entity's key has a brace. */
    String versionPrefix() {
        return prefix + "version:{";
    }

    /** Returns whether a key has a form that the sink uses for its own hashes. */
    boolean isReserved(String key) {
        return key.startsWith(versionPrefix()) || key.startsWith(prefix + "marker{");
    }

    /** Returns the entity of a key, or null if this layout cannot produce the key. */
    @Nullable
    EntityRef entity(String key) {
        if (!key.startsWith(prefix)) {
            return null;
        }
        String[] parts = key.substring(prefix.length()).split(":", -1);
        if (parts.length != 3) {
            return null;
        }
        try {
            EntityRef entity = new EntityRef(decode(parts[0]), decode(parts[1]), decode(parts[2]));
            return key(entity).equals(key) ? entity : null;
        } catch (IllegalArgumentException invalidPart) {
            return null;
        }
    }

    /** Returns a SCAN pattern that matches all keys of this layout, and possibly others. */
    String pattern() {
        return pattern(prefix);
    }

    /** Returns a SCAN pattern that matches the keys with a literal prefix. */
    static String pattern(String prefix) {
        return prefix.replaceAll("[\\\\*?\\[\\]]", "\\\\$0") + "*";
    }

    private static String encode(String part) {
        return part.replace("%", "%25").replace(":", "%3A").replace("{", "%7B").replace("}", "%7D");
    }

    private static String decode(String part) {
        return part.replace("%3A", ":").replace("%7B", "{").replace("%7D", "}").replace("%25", "%");
    }
}
