// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.plan;

import static dev.fanout.internal.plan.Carriers.defaultName;

import dev.fanout.StartRefusedException;
import dev.fanout.StreamSpec;
import dev.fanout.internal.bridge.HandlerDeclarations;
import dev.fanout.internal.plan.Application.Subscriber;
import dev.fanout.internal.store.Inclusions;
import dev.fanout.internal.store.Layout;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.stream.Collectors;

/**
 * Selects the stream of each {@link Reader} and subscriber, and declares streams for the entity types that the application declares none
 * for. Stored streams and positions take precedence over a new stream, so that all services on a database agree. It never adds an
 * entity type to another type's stored stream, whose readers would receive those events. A handler that needs several streams gets one of
 * its own, which includes them. The store moves a handler there if it has run before (see {@link Inclusions}).
 */
public final class StreamPlanner {

    private final Application application;
    private final Carriers carriers;
    private final Set<String> included;
    private final Layout stored;
    private final boolean isLayoutKnown;
    private final DraftStreams draft;

    private StreamPlanner(Map<String, StreamSpec> declared, StoredLayout source, Application application) {
        this.application = application;
        this.carriers = Carriers.among(declared.values());
        this.included = declared.values().stream()
                .flatMap(stream -> stream.included().stream())
                .collect(Collectors.toSet());
        this.stored = source.layout();
        this.isLayoutKnown = source.failure() == null;
        this.draft = new DraftStreams(declared, source);
    }

    /**
     * Returns the plan, which depends on the arguments alone.
     *
     * @param declared the streams that the application declares, by name
     * @throws StartRefusedException with a remedy, if no plan gives a reader its events and leaves the others' as they are
     */
    public static StreamPlan plan(Map<String, StreamSpec> declared, StoredLayout stored, Application application) {
        return new StreamPlanner(declared, stored, application).plan();
    }

    private StreamPlan plan() {
        // Any other application may only read its event classes, whose streams belong to another service.
        boolean useDefaults = !application.readers().isEmpty()
                || !application.subscribers().isEmpty()
                || (hasOnlyOverrides() && !application.receivesEvents());
        Map<String, String> ofReaders = new HashMap<>();
        List<HandlerDeclarations.Handler> handlers = new ArrayList<>();
        for (Reader reader : application.readers()) {
            Set<String> expected = Set.of();
            if (reader.stream().isEmpty()) {
                ReaderPlanner planner = new ReaderPlanner(reader, application, carriers, stored, draft);
                ofReaders.put(reader.name(), planner.stream());
                expected = planner.entities();
            } else {
                draft.noteRoutes(reader.stream(), reader.entities());
                ofReaders.put(reader.name(), reader.stream());
            }
            handlers.add(new HandlerDeclarations.Handler(reader.name(), reader.classes(), expected));
        }
        Map<String, String> ofSubscribers = new HashMap<>();
        application.subscribers().forEach(subscriber -> ofSubscribers.put(subscriber.origin(), streamOf(subscriber)));
        Set<String> followed = new HashSet<>();
        for (String entity : application.entities()) {
            if (carry(entity, useDefaults)) {
                followed.add(entity);
            }
        }
        return new StreamPlan(
                draft.all(),
                carriers.declared().stream().map(StreamSpec::name).collect(Collectors.toUnmodifiableSet()),
                Map.copyOf(ofReaders),
                Map.copyOf(ofSubscribers),
                new HandlerDeclarations(
                        application.name(),
                        List.copyOf(handlers),
                        Set.copyOf(followed),
                        carriers::routes,
                        draft.addsRoute(),
                        draft.isGuessed()));
    }

    /** Returns whether each declaration only overrides the settings of the default stream of one of the application's entity types. */
    private boolean hasOnlyOverrides() {
        return carriers.declared().isEmpty()
                && application.entities().stream()
                        .map(Carriers::defaultName)
                        .toList()
                        .containsAll(draft.all().keySet());
    }

    /**
     * Returns the one stream that gets the events of a subscriber, and declares it if necessary. A subscriber gets no stream of its
     * own, because it has no name, and nothing would remove that stream.
     */
    private String streamOf(Subscriber subscriber) {
        SortedSet<String> entities = subscriber.entities();
        List<String> names = carriers.of(entities);
        if (names.isEmpty()
                && entities.stream().allMatch(one -> carriers.of(one).isEmpty())) {
            List<Layout.Stream> known = Carriers.stored(entities.first(), stored).stream()
                    .filter(stream -> stream.entityTypes().containsAll(entities))
                    .toList();
            // A publisher that declares its stream appends to a default one only while that has children.
            List<Layout.Stream> complete = known.stream()
                    .filter(stream -> Carriers.isDefault(stream) && Carriers.hasChildren(stream, stored))
                    .limit(1)
                    .toList();
            names = (complete.isEmpty()
                            ? known.stream().filter(stream -> !Carriers.isDefault(stream))
                            : complete.stream())
                    .map(Layout.Stream::name)
                    .toList();
            if (names.isEmpty() && entities.size() == 1 && !carriers.isDeclared(defaultName(entities.first()))) {
                names = List.of(defaultName(entities.first()));
            }
            names.forEach(name -> draft.declare(name, entities));
        }
        if (names.isEmpty()) {
            throw StartRefusedException.of(
                    subscriber.origin() + ": a subscriber reads one stream, and none carries all of the entity types "
                            + entities,
                    "write one method for each entity type, or select a stream with stream = ..");
        }
        if (names.size() > 1) {
            throw StartRefusedException.of(
                    subscriber.origin() + ": the streams " + names + " carry its events",
                    "choose one with stream = ..");
        }
        draft.noteRoutes(names.getFirst(), entities);
        return names.getFirst();
    }

    /**
     * Makes the events of an entity type publishable, or returns false.
     *
     * @param useDefaults whether a type that the application declares no stream for gets one
     */
    private boolean carry(String entity, boolean useDefaults) {
        String name = defaultName(entity);
        if (includesDefaultOf(entity)) {
            draft.declare(name, Set.of(entity));
        } else if (carriers.of(entity).isEmpty() && !useDefaults && !entity.equals(Application.UNORDERED)) {
            return false;
        }
        carriers.routes(entity, stored).forEach(stream -> draft.declare(stream.name(), Set.of(entity)));
        boolean routed = draft.all().values().stream()
                .anyMatch(stream -> stream.entityTypes().contains(entity));
        if (!routed && Carriers.stored(entity, stored).isEmpty() && !carriers.isDeclared(name)) {
            draft.declare(name, Set.of(entity));
        }
        return true;
    }

    /** Returns whether a declared {@code including} names an entity type's default stream, which a new database lacks. */
    private boolean includesDefaultOf(String entity) {
        String name = defaultName(entity);
        return included.contains(name)
                && isLayoutKnown
                && !carriers.isDeclared(name)
                && stored.stream(name).stream()
                        .allMatch(known -> known.entityTypes().contains(entity));
    }
}
