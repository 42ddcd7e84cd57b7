// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.definition;

import dev.fanout.Event;
import dev.fanout.StartRefusedException;
import dev.fanout.StreamSpec;
import dev.fanout.internal.problem.RefusalReason;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** The values of a {@code Documents}, which changes only a fresh copy. */
public final class Definition {

    /** A watched table. Without a lookup, its columns hold a document's id. */
    public record Table(
            String name, List<String> columns, @Nullable String lookup) {}

    /** A stream of the application's events. Without a lookup, the function returns ids. */
    public record Events(
            String stream,
            Function<Event, ? extends Collection<?>> keys,
            @Nullable String lookup) {}

    /** Builds documents in Java. */
    @FunctionalInterface
    public interface Loader {
        Map<String, ?> load(List<String> ids, Connection tx) throws Exception;
    }

    public final String name;
    public final List<Table> tables = new ArrayList<>();
    public final List<Events> events = new ArrayList<>();
    public final List<String> unwatched = new ArrayList<>();
    public final List<String> refreshAllOn = new ArrayList<>();
    public final Map<String, List<String>> columns = new LinkedHashMap<>();
    public final List<String> partialChildren = new ArrayList<>();
    public String schema = "fanout";

    @Nullable
    public String view;

    @Nullable
    public String query;

    @Nullable
    public Loader loader;

    public List<String> idColumns = List.of("id");
    public String revision = "";
    public boolean installTriggers;
    public boolean allowRowSecurity;
    public int pageSize = 500;

    /** How long a step of a refresh may start further pages. */
    public Duration stepTime = Duration.ofMillis(500);

    public int refreshRate = Integer.MAX_VALUE;
    public double deletionLimit = 0.1;

    /** The share of one connection's time that the sweep may use. */
    public double sweepBudget = 0.02;

    public UnaryOperator<StreamSpec> stream = UnaryOperator.identity();

    public Definition(String name) {
        this.name = name;
    }

    public Definition copy() {
        Definition copy = new Definition(name);
        copy.tables.addAll(tables);
        copy.events.addAll(events);
        copy.unwatched.addAll(unwatched);
        copy.refreshAllOn.addAll(refreshAllOn);
        copy.columns.putAll(columns);
        copy.partialChildren.addAll(partialChildren);
        copy.schema = schema;
        copy.view = view;
        copy.query = query;
        copy.loader = loader;
        copy.idColumns = idColumns;
        copy.revision = revision;
        copy.installTriggers = installTriggers;
        copy.allowRowSecurity = allowRowSecurity;
        copy.pageSize = pageSize;
        copy.stepTime = stepTime;
        copy.refreshRate = refreshRate;
        copy.deletionLimit = deletionLimit;
        copy.sweepBudget = sweepBudget;
        copy.stream = stream;
        return copy;
    }

    public String changesStream() {
        return name + ".changes";
    }

    public String refreshesStream() {
        return name + ".refreshes";
    }

    public String resolverChild() {
        return name + ".resolver";
    }

    public String refresherChild() {
        return name + ".refresher";
    }

    public String eventChild(Events source) {
        return name + ".from." + source.stream();
    }

    /** Returns the children that turn changes into documents. */
    public List<String> resolvingChildren() {
        List<String> children = new ArrayList<>(List.of(resolverChild()));
        events.forEach(source -> children.add(eventChild(source)));
        return children;
    }

    /** Returns false if events are the only declared source of changes, and for a loader without declared tables. */
    public boolean usesTriggers() {
        return !tables.isEmpty() || !refreshAllOn.isEmpty() || (events.isEmpty() && loader == null);
    }

    public void requireSource() {
        if (view == null && query == null) {
            throw refusedSettings("there is nothing to load", "call view(..), query(..) or loader(..)");
        }
    }

    public void requireComplete() {
        requireSource();
        if (!usesTriggers() && events.isEmpty()) {
            throw refusedSettings("nothing notices changes", "call table(..) or events(..)");
        }
    }

    /** Returns a refusal whose remedy names methods of {@code Documents}, with the Spring Boot properties that it suggests. */
    public StartRefusedException refusedSettings(String why, List<String> properties) {
        return RefusalReason.DOCUMENT_SETTINGS.mark(refused(why), properties);
    }

    /** Returns a refusal whose remedy names methods of {@code Documents}. */
    public StartRefusedException refusedSettings(String problem, String remedy) {
        return RefusalReason.DOCUMENT_SETTINGS.mark(refused(problem, remedy));
    }

    public StartRefusedException refused(String problem, String remedy) {
        return StartRefusedException.of("documents " + name + ": " + problem, remedy);
    }

    public StartRefusedException refused(String why) {
        return new StartRefusedException("documents " + name + ": " + why);
    }
}
