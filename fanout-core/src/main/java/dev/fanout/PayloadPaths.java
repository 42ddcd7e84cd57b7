// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads the values at a set of paths in one pass over the JSON text. The paths form a tree that is walked along with
 * the document, and all other members are skipped. As in {@code jsonb}, the last of duplicate members wins.
 */
final class PayloadPaths {

    private final Node root = new Node();

    /** A node in the tree of paths, with reference counts. */
    private static final class Node {
        private final Map<String, Node> members = new HashMap<>();
        private @Nullable String path;
        private int ending;
        private int uses;
    }

    boolean isEmpty() {
        return root.uses == 0;
    }

    void add(String path) {
        Node node = root;
        node.uses++;
        for (String member : FilterPath.keys(path)) {
            node = node.members.computeIfAbsent(member, name -> new Node());
            node.uses++;
        }
        node.path = path;
        node.ending++;
    }

    /** Undoes one {@link #add} of the path. */
    void remove(String path) {
        Node node = root;
        node.uses--;
        for (String member : FilterPath.keys(path)) {
            Node next = node.members.get(member);
            if (next == null) {
                throw new IllegalStateException("path " + path + " was never added");
            }
            if (--next.uses == 0) {
                node.members.remove(member);
                return;
            }
            node = next;
        }
        node.ending--;
        node.path = node.ending == 0 ? null : path;
    }

    /**
     * Returns the scalar values by path, in canonical form; throws {@link CodecException} if the payload is not JSON.
     */
    Map<String, String> read(String json) {
        Map<String, String> found = new HashMap<>();
        read(root, new JsonReader(json), found);
        return found;
    }

    private static void read(Node node, JsonReader json, Map<String, String> found) {
        switch (json.peek()) {
            case '{' -> readMembers(node, json, found);
            case '[' -> json.skip();
            default -> {
                if (node.path == null) {
                    json.skip();
                } else {
                    found.put(node.path, Literals.read(json));
                }
            }
        }
    }

    private static void readMembers(Node node, JsonReader json, Map<String, String> found) {
        if (node.members.isEmpty()) {
            json.skip();
            return;
        }
        json.expect('{');
        if (json.take('}')) {
            return;
        }
        do {
            Node member = node.members.get(json.string());
            json.expect(':');
            if (member == null) {
                json.skip();
            } else {
                forget(member, found);
                read(member, json, found);
            }
        } while (json.take(','));
        json.expect('}');
    }

    /** Removes the values read from an earlier member with the same name. */
    private static void forget(Node node, Map<String, String> found) {
        if (node.path != null) {
            found.remove(node.path);
        }
        node.members.values().forEach(below -> forget(below, found));
    }
}
