// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.plan;

import dev.fanout.Append;
import dev.fanout.StreamSpec;
import dev.fanout.internal.bridge.HandlerDeclarations;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The result of {@link StreamPlanner#plan}. Immutable.
 *
 * @param streams all streams to declare, by name, with the application's own first
 * @param declared the names of the streams that the application declares with entity types
 * @param ofReaders the stream of each reader, by the reader's name
 * @param ofSubscribers the stream of each subscriber, by its origin
 */
public record StreamPlan(
        Map<String, StreamSpec> streams,
        Set<String> declared,
        Map<String, String> ofReaders,
        Map<String, String> ofSubscribers,
        HandlerDeclarations handlers) {

    /** Returns whether the plan makes the events of an entity type publishable. */
    public boolean isPublishable(String entity) {
        return handlers.followedTypes().contains(entity);
    }

    /** Returns the streams that this process lets a stream include. */
    public List<String> sourcesOf(String name) {
        return List.copyOf(streams.getOrDefault(name, StreamSpec.named(name)).included());
    }

    /** Returns false only if the declarations show that a stream does not get an append. A child stream may get any. */
    public boolean mayReceive(String name, Append append) {
        StreamSpec stream = streams.get(name);
        return stream == null
                || append.streams().contains(name)
                || stream.entityTypes().contains(append.entity().type())
                || (stream.entityTypes().isEmpty() && stream.included().isEmpty())
                || stream.included().stream().anyMatch(source -> mayReceive(source, append));
    }
}
