// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.plan;

import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * What an application reads and publishes.
 *
 * @param name the application's name, or the empty string
 * @param readers its readers, in the order in which they get their streams
 * @param subscribers its subscribers that name no stream
 * @param otherChildren the names of its children that have their streams already
 * @param eventEntities the entity types of its event classes
 * @param receivesEvents whether it has a projection, a consumer or a subscriber, with or without a named stream
 */
public record Application(
        String name,
        List<Reader> readers,
        List<Subscriber> subscribers,
        Set<String> otherChildren,
        Set<String> eventEntities,
        boolean receivesEvents) {

    /** The entity type of events without an id. A stored format. */
    public static final String UNORDERED = "fanout-unordered";

    /**
     * A subscriber that names no stream.
     *
     * @param origin says in a refusal where it is declared
     */
    public record Subscriber(String origin, SortedSet<String> entities) {}

    /** Returns all entity types that it reads or may publish. */
    public SortedSet<String> entities() {
        SortedSet<String> all = new TreeSet<>(eventEntities);
        readers.forEach(reader -> all.addAll(reader.entities()));
        subscribers.forEach(subscriber -> all.addAll(subscriber.entities()));
        return all;
    }

    boolean hasChild(String child) {
        return otherChildren.contains(child)
                || readers.stream().map(Reader::name).anyMatch(child::equals);
    }
}
