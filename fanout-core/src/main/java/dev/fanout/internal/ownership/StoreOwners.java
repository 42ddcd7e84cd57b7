// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.ownership;

import static java.util.stream.Collectors.joining;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** The databases that an external store records. It keeps them as lines of a role and a name, which is a stored format. */
record StoreOwners(Map<String, Role> roles) {

    enum Role {
        /** Writes, and expects no other database to do so. */
        SOLE,
        /** Writes, and admits other databases that declare the same. */
        SHARED,
        /** Has claimed the store in a test, and admits other tests. */
        TEST,
        /** Has lost the store in a takeover, so its earlier deliveries give it no right. */
        FORMER
    }

    static StoreOwners parse(String text) {
        Map<String, Role> roles = new TreeMap<>();
        text.lines().map(line -> line.split(" ", 2)).forEach(entry -> roles.put(entry[1], Role.valueOf(entry[0])));
        return new StoreOwners(roles);
    }

    String text() {
        return roles.entrySet().stream()
                .map(entry -> entry.getValue() + " " + entry.getKey())
                .collect(joining("\n"));
    }

    List<String> named(Role... wanted) {
        return roles.keySet().stream()
                .filter(database -> Set.of(wanted).contains(roles.get(database)))
                .toList();
    }

    List<String> writers() {
        return named(Role.SOLE, Role.SHARED, Role.TEST);
    }

    StoreOwners with(List<String> databases, Role role) {
        Map<String, Role> changed = new TreeMap<>(roles);
        databases.forEach(database -> changed.put(database, role));
        return new StoreOwners(changed);
    }

    /** Returns whether two databases differ only in their object ids. One has then replaced the other. */
    static boolean haveSameName(String one, String other) {
        String name = one.substring(0, one.lastIndexOf('#') + 1);
        // A server that hides its cluster's id reports 0, as all such servers do.
        return other.startsWith(name) && !name.endsWith(" in cluster 0 #");
    }
}
