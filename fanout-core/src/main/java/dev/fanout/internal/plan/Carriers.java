// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.plan;

import dev.fanout.StreamSpec;
import dev.fanout.internal.store.Inclusions;
import dev.fanout.internal.store.Layout;
import java.util.Collection;
import java.util.List;
import java.util.Set;

/**
 * Finds the streams that get the events of an entity type. The <em>default stream</em> of a type has the type's name.
 *
 * @param declared the streams that the application declares with entity types
 */
record Carriers(List<StreamSpec> declared) {

    static Carriers among(Collection<StreamSpec> streams) {
        return new Carriers(streams.stream()
                .filter(stream -> !stream.entityTypes().isEmpty())
                .toList());
    }

    boolean isDeclared(String name) {
        return declared.stream().anyMatch(stream -> stream.name().equals(name));
    }

    /** Returns the declared streams that have all of the entity types. */
    List<String> of(Set<String> entities) {
        return declared.stream()
                .filter(stream -> stream.entityTypes().containsAll(entities))
                .map(StreamSpec::name)
                .toList();
    }

    List<String> of(String entity) {
        return of(Set.of(entity));
    }

    /** Returns the undeclared streams that get a type's events. Handlers stay on a default stream when the application declares another. */
    List<Layout.Stream> routes(String entity, Layout layout) {
        boolean carried = !of(entity).isEmpty();
        return stored(entity, layout).stream()
                .filter(stream -> !isDeclared(stream.name()))
                .filter(stream -> !carried || (isDefault(stream) && hasChildren(stream, layout)))
                .toList();
    }

    /** Returns the stored streams that have an entity type, and no parent. */
    static List<Layout.Stream> stored(String entity, Layout layout) {
        return layout.streams().stream()
                .filter(stream -> stream.entityTypes().contains(entity)
                        && layout.feeding(stream).isEmpty())
                .toList();
    }

    static boolean isDefault(Layout.Stream stream) {
        return stream.entityTypes().stream().map(Carriers::defaultName).anyMatch(stream.name()::equals);
    }

    /** Also counts the children of the streams that include this one. */
    static boolean hasChildren(Layout.Stream stream, Layout layout) {
        return layout.attachments().stream()
                .anyMatch(child ->
                        Inclusions.roots(child.stream(), layout.sources()).contains(stream.no()));
    }

    /** An entity type may have characters that a stream's name cannot. */
    static String defaultName(String entity) {
        return entity.replaceAll("[^\\w.:-]", "-").replaceFirst("^[_.:-]", "x");
    }
}
