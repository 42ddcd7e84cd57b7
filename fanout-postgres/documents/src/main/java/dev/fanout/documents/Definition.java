// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import dev.fanout.Event;
import dev.fanout.StartRefusedException;
import dev.fanout.StreamSpec;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** The values of a {@link Documents}, which changes only a fresh copy. */
final class Definition {

    /** A watched table. Without a lookup, its columns hold a document's id. */
    record Table(
            String name, List<String> columns, @Nullable String lookup) {}

    /** A stream of the application's events. Without a lookup, the function returns ids. */
    record Events(
            String stream,
            Function<Event, ? extends Collection<?>> keys,
            @Nullable String lookup) {}

    final String name;
    final List<Table> tables = new ArrayList<>();
    final List<Events> events = new ArrayList<>();
    final List<String> unwatched = new ArrayList<>();
    final Map<String, List<String>> columns = new LinkedHashMap<>();
    String schema = "fanout";

    @Nullable
    String view;

    @Nullable
    String query;

    Documents.@Nullable Loader loader;
    List<String> idColumns = List.of("id");
    String revision = "";
    boolean installTriggers;
    int pageSize = 500;
    int refreshRate = Integer.MAX_VALUE;
    double deletionLimit = 0.1;
    UnaryOperator<StreamSpec> stream = UnaryOperator.identity();

    Definition(String name) {
        this.name = name;
    }

    Definition copy() {
        Definition copy = new Definition(name);
        copy.tables.addAll(tables);
        copy.events.addAll(events);
        copy.unwatched.addAll(unwatched);
        copy.columns.putAll(columns);
        copy.schema = schema;
        copy.view = view;
        copy.query = query;
        copy.loader = loader;
        copy.idColumns = idColumns;
        copy.revision = revision;
        copy.installTriggers = installTriggers;
        copy.pageSize = pageSize;
        copy.refreshRate = refreshRate;
        copy.deletionLimit = deletionLimit;
        copy.stream = stream;
        return copy;
    }

    String changesStream() {
        return name + ".changes";
    }

    String refreshesStream() {
        return name + ".refreshes";
    }

    String resolverChild() {
        return name + ".resolver";
    }

    String refresherChild() {
        return name + ".refresher";
    }

    String eventChild(Events source) {
        return name + ".from." + source.stream();
    }

    /** Returns the children that turn changes into documents. */
    List<String> resolvingChildren() {
        List<String> children = new ArrayList<>(List.of(resolverChild()));
        events.forEach(source -> children.add(eventChild(source)));
        return children;
    }

    void requireSource() {
        if (view == null && query == null) {
            throw refused("there is nothing to load; call view(..), query(..) or loader(..)");
        }
    }

    void requireComplete() {
        requireSource();
        if (tables.isEmpty() && events.isEmpty()) {
            throw refused("nothing notices changes; call table(..) or events(..)");
        }
    }

    StartRefusedException refused(String why) {
        return new StartRefusedException("documents " + name + ": " + why);
    }
}
