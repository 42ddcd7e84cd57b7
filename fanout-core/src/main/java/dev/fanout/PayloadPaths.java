// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import dev.fanout.internal.text.JsonText;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;

/**
 * Reads the values at a set of paths in one pass over the JSON text. The paths form a tree that is walked along with
 * the document, and all other members are skipped. As in {@code jsonb}, the last of duplicate members wins.
 */
final class PayloadPaths {

    private final PathNode root = new PathNode();

    /** A node in the tree of paths, with reference counts. */
    private static final class PathNode {
        private final Map<String, PathNode> members = new HashMap<>();
        private @Nullable String path;
        private int ending;
        private int uses;
    }

    boolean isEmpty() {
        return root.uses == 0;
    }

    void add(String path) {
        PathNode pathNode = root;
        pathNode.uses++;
        for (String member : FilterPath.keys(path)) {
            pathNode = pathNode.members.computeIfAbsent(member, name -> new PathNode());
            pathNode.uses++;
        }
        pathNode.path = path;
        pathNode.ending++;
    }

    /** Undoes one {@link #add} of the path. */
    void remove(String path) {
        PathNode pathNode = root;
        pathNode.uses--;
        for (String member : FilterPath.keys(path)) {
            PathNode next = pathNode.members.get(member);
            if (next == null) {
                throw new IllegalStateException("path " + path + " was never added");
            }
            if (--next.uses == 0) {
                pathNode.members.remove(member);
                return;
            }
            pathNode = next;
        }
        pathNode.ending--;
        pathNode.path = pathNode.ending == 0 ? null : path;
    }

    /**
     * Returns the scalar values by path, in canonical form; throws {@link CodecException} if the payload is not JSON.
     */
    Map<String, String> read(String json) {
        return JsonText.read(json, parser -> read(root, parser, new HashMap<>()));
    }

    /** Reads the value that starts at the current token into {@code found}, and returns that map. */
    private static Map<String, String> read(PathNode pathNode, JsonParser json, Map<String, String> found) {
        if (json.isExpectedStartObjectToken()) {
            for (String name = json.nextName(); name != null; name = json.nextName()) {
                PathNode member = pathNode.members.get(name);
                json.nextToken();
                if (member == null) {
                    json.skipChildren();
                } else {
                    removeValues(member, found);
                    read(member, json, found);
                }
            }
        } else if (json.isExpectedStartArrayToken() || pathNode.path == null) {
            json.skipChildren();
        } else {
            found.put(pathNode.path, Literals.read(json));
        }
        return found;
    }

    /** Removes the values read from an earlier member with the same name. */
    private static void removeValues(PathNode pathNode, Map<String, String> found) {
        if (pathNode.path != null) {
            found.remove(pathNode.path);
        }
        pathNode.members.values().forEach(below -> removeValues(below, found));
    }
}
