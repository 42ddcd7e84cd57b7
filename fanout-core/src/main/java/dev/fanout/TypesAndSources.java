// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.util.AbstractSet;
import java.util.Iterator;
import java.util.Set;

/**
 * The entity types of a {@link StreamSpec} that also carry the streams that it includes. A further component of that record
 * would break the record patterns of released programs.
 */
final class TypesAndSources extends AbstractSet<String> {

    private final Set<String> types;
    private final Set<String> sources;

    private TypesAndSources(Set<String> types, Set<String> sources) {
        this.types = types;
        this.sources = sources;
    }

    /** Returns an immutable copy of the types. */
    static Set<String> of(Set<String> types, Set<String> sources) {
        return sources.isEmpty() ? Set.copyOf(types) : new TypesAndSources(Set.copyOf(types), Set.copyOf(sources));
    }

    static Set<String> sourcesOf(Set<String> types) {
        return types instanceof TypesAndSources both ? both.sources : Set.of();
    }

    @Override
    public Iterator<String> iterator() {
        return types.iterator();
    }

    @Override
    public int size() {
        return types.size();
    }
}
