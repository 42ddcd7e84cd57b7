// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.Codec;
import dev.fanout.Settings;
import dev.fanout.StreamSpec;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The configuration with which a process opens a store.
 *
 * @param streams the streams that the process declares
 * @param children the children that the process can run
 * @param codec the codec that decodes payloads
 * @param settings the engine's settings
 */
public record Declaration(List<StreamSpec> streams, List<Child> children, Codec codec, Settings settings) {

    /**
     * A declared child.
     *
     * @param name the child's name
     * @param stream the stream that the child subscribes to
     * @param kind the kind of child
     * @param target the stream that the child publishes to; null for a projection
     * @param delay the minimum age of a record before delivery
     * @param filter the filter as JSON, for storage and display: a declarative filter, a function name, or a list of
     *     both; null to accept all events
     * @param fromBeginning whether a first attachment starts at the oldest retained record
     * @param epoch the epoch to use if the child has no attachment yet
     * @param renamedFrom the child's previous name, or null
     */
    public record Child(
            String name,
            String stream,
            String kind,
            @Nullable String target,
            Duration delay,
            @Nullable String filter,
            boolean fromBeginning,
            String epoch,
            @Nullable String renamedFrom) {}

    /** Copies the lists. */
    public Declaration {
        streams = List.copyOf(streams);
        children = List.copyOf(children);
    }
}
