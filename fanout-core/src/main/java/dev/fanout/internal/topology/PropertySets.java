// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.topology;

import dev.fanout.ChildSpec;
import dev.fanout.CodecException;
import dev.fanout.Event;
import dev.fanout.FanoutException;
import dev.fanout.Payload;
import dev.fanout.StartRefusedException;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.json.PropertyNames;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.internal.topology.PayloadShape.Change;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Refuses a release that renames a payload's property, by comparing its names with the sets that earlier releases stored.
 * Each set is a setting of the child, in the stored format {@code properties/<route>/<revision>/<names>}, whose value is its
 * sequence number. The route of a nested object ends with {@code #<path>}. The store merges settings by name, so no node
 * overwrites the set of another. Thread-safe.
 *
 * <p>A class that both drops and adds names is refused if that affects a stored event. Without one, it is refused only while
 * another node runs the child. A new child that reads earlier events has no sets. It is compared with the application's other
 * children, and with the stored events themselves if the application publishes its class.
 */
public final class PropertySets {

    private static final String PREFIX = "properties/";

    /** The records to judge at each end of a partition. */
    private static final int PAGE = 200;

    private static final long PAGE_BYTES = 4 << 20;

    /** A payload class of a child. The route is the pattern of event types, after the instance's name in a queue. */
    public record Reader(String child, String route, Predicate<String> types, Class<?> payload) {}

    private final List<Reader> readers;
    private final Predicate<Class<?>> isPublished;
    private final Map<String, Map<String, String>> started = new ConcurrentHashMap<>();

    /** The sets that this process has judged, which it does once because that may wait for a lease length. */
    private final Set<List<String>> accepted = ConcurrentHashMap.newKeySet();

    public PropertySets(List<Reader> readers, Predicate<Class<?>> isPublished) {
        this.readers = List.copyOf(readers);
        this.isPublished = isPublished;
    }

    /** Returns the sets that the last start read or added. A node repeats them, in case the store skipped or lost them. */
    public Map<String, String> of(String child) {
        return started.getOrDefault(child, Map.of());
    }

    /** Checks and stores the sets. MUST wait for the node's start, because other checks may refuse the release until then. */
    public <T> void store(EngineConfig<T> config, Storage<T> store, Layout layout) {
        started.putAll(check(config, store, () -> layout, () -> {}));
        started.forEach((child, sets) ->
                layout.attachment(child).ifPresent(row -> store.attachments().storeSettings(Map.of(row.no(), sets))));
    }

    /**
     * Checks the payload classes, and returns each child's stored and new sets. Declares nothing.
     *
     * @param opened opens the store, which reading events and nodes needs
     */
    public <T> Map<String, Map<String, String>> check(
            EngineConfig<T> config, Storage<T> store, Supplier<Layout> layout, Runnable opened) {
        Map<String, Map<String, String>> all = new HashMap<>();
        if (readers.isEmpty()
                || !(config.codec() instanceof PropertyNames codec)
                || layout.get().streams().isEmpty()) {
            return all;
        }
        Map<String, Map<String, String>> stored = new HashMap<>();
        readers.forEach(reader -> stored.computeIfAbsent(reader.child(), name -> read(name, config, store)));
        for (Reader reader : readers) {
            Map<String, String> sets = all.computeIfAbsent(reader.child(), name -> new HashMap<>(stored.get(name)));
            var judge = new Judge<>(reader, config, store, layout.get(), opened);
            for (PayloadShape shape : PayloadShape.of(reader.payload(), codec)) {
                String route = PREFIX + reader.route()
                        + (shape.path().isEmpty() ? "" : "#" + String.join(".", shape.path())) + "/";
                String scope = route + config.upcasters().revision(reader.types()) + "/";
                String names = String.join(", ", shape.properties().keySet());
                Predicate<Map<String, String>> hasSet = known ->
                        known.keySet().stream().anyMatch(key -> key.startsWith(route) && key.endsWith("/" + names));
                if (!names.isEmpty()
                        && !hasSet.test(sets)
                        && !accepted.contains(List.of(reader.child(), scope + names))) {
                    if (!judge.isNew(stored.getOrDefault(reader.child(), Map.of()))) {
                        newest(sets, scope).map(shape::since).ifPresent(change -> judge.checkOwn(change, hasSet));
                    } else if (stored.values().stream().noneMatch(hasSet)) {
                        stored.values()
                                .forEach(other ->
                                        newest(other, scope).map(shape::since).ifPresent(judge::checkStored));
                        judge.checkPublished(shape, codec.writtenNames(shape.type()), isPublished);
                    }
                    accepted.add(List.of(reader.child(), scope + names));
                }
                if (!names.isEmpty()) {
                    sets.putIfAbsent(scope + names, String.valueOf(sets.size() + 1));
                }
            }
        }
        return all;
    }

    private static Map<String, String> read(String name, EngineConfig<?> config, Storage<?> store) {
        Map<String, String> sets = new HashMap<>(store.attachments().settings(name));
        if (sets.isEmpty()) {
            config.child(name)
                    .map(ChildSpec::renamedFrom)
                    .map(former -> store.attachments().settings(former))
                    .ifPresent(sets::putAll);
        }
        sets.keySet().removeIf(key -> !key.startsWith(PREFIX));
        return sets;
    }

    private static Optional<List<String>> newest(Map<String, String> sets, String scope) {
        return sets.keySet().stream()
                .filter(key -> key.startsWith(scope))
                .max(Comparator.comparingInt(key -> Integer.parseInt(sets.get(key))))
                .map(key -> List.of(key.substring(scope.length()).split(", ", -1)));
    }

    /** Judges the changes of one reader's class by the stored events and the running nodes. */
    private record Judge<T>(Reader reader, EngineConfig<T> config, Storage<T> store, Layout layout, Runnable opened) {

        private ChildSpec<T> child() {
            return config.child(reader.child()).orElseThrow();
        }

        private Optional<Layout.Attachment> attachment() {
            return layout.attachment(reader.child())
                    .or(() -> Optional.ofNullable(child().renamedFrom()).flatMap(layout::attachment));
        }

        /** Returns whether the child, or this method of it, is new and gets earlier events. */
        boolean isNew(Map<String, String> sets) {
            return (attachment().isEmpty() || !sets.isEmpty())
                    && sets.keySet().stream().noneMatch(key -> key.startsWith(PREFIX + reader.route() + "/"))
                    && config.children().stream()
                            .filter(one -> one.name().equals(reader.child()))
                            .anyMatch(one -> config.impliedHistory().contains(one.name())
                                    || one.isFromHistory()
                                    || one.isFromBeginning());
        }

        void checkOwn(Change change, Predicate<Map<String, String>> hasSet) {
            if (change.mayBeRename() && !checkStored(change)) {
                // A replica of this release stores its sets before it joins.
                if (mayRunElsewhere() && !hasSet.test(read(reader.child(), config, store))) {
                    throw refusal(change);
                }
            }
        }

        private boolean mayRunElsewhere() {
            String name = attachment().map(Layout.Attachment::child).orElse(reader.child());
            try {
                return LiveNodes.find(store, node -> Announcements.canRun(node, name))
                        .isPresent();
            } catch (StoreUnavailableException down) {
                throw down;
            } catch (FanoutException forbidden) {
                return true; // the role of a process that only appends cannot read the nodes
            }
        }

        /** Throws if the change affects a stored event, and returns whether it has judged any. */
        boolean checkStored(Change change) {
            List<Payload> payloads = change.mayBeRename() ? payloads() : List.of();
            if (payloads.stream()
                    .anyMatch(one -> tree(one)
                            .map(json -> change.shape().objectsIn(json).anyMatch(change::affects))
                            .orElse(true))) {
                throw refusal(change);
            }
            return !payloads.isEmpty();
        }

        /** Another service's events may have any further names, but this application's own had those of an earlier class. */
        void checkPublished(PayloadShape shape, Set<String> written, Predicate<Class<?>> isPublished) {
            payloads().stream()
                    .filter(payload ->
                            changes(shape, payload, written).findAny().isPresent())
                    .flatMap(payload -> changes(
                            shape, payload, rewrittenNames(shape, payload).orElse(written)))
                    .findFirst()
                    .filter(_ -> isPublished.test(reader.payload()))
                    .ifPresent(change -> {
                        throw refusal(change);
                    });
        }

        /** A name that the class still writes is not dropped, although the class may not read it. */
        private static Stream<Change> changes(PayloadShape shape, Payload payload, Set<String> written) {
            return tree(payload).stream()
                    .flatMap(shape::objectsIn)
                    .map(object -> object.keySet().stream()
                            .map(String::valueOf)
                            .filter(name -> shape.properties().containsKey(name) || !written.contains(name))
                            .toList())
                    .map(shape::since)
                    .filter(Change::mayBeRename);
        }

        /** Returns empty if the codec decodes only to the payload's own class, as one that wraps root values does. */
        private static Optional<Object> tree(Payload payload) {
            try {
                return Optional.of(Objects.requireNonNullElse(payload.as(Object.class), Map.of()));
            } catch (CodecException undecodable) {
                return Optional.empty();
            }
        }

        /** Only an instance shows the names of a type id, or those that an any-getter writes. */
        private Optional<Set<String>> rewrittenNames(PayloadShape shape, Payload payload) {
            try {
                String json = config.codec().encode(payload.as(reader.payload()));
                return Optional.of(shape.objectsIn(config.codec().decode(json, Object.class))
                        .flatMap(object -> object.keySet().stream().map(String::valueOf))
                        .collect(Collectors.toSet()));
            } catch (CodecException undecodable) {
                return Optional.empty();
            }
        }

        private List<Payload> payloads() {
            UpstreamChain chain = UpstreamChain.to(child(), config, new ChildRegistry<>(config.children()), layout);
            Set<Integer> streams = new HashSet<>(ImpliedHistory.roots(chain, config, layout));
            attachment().ifPresent(one -> streams.add(one.stream()));
            if (!streams.isEmpty()) {
                opened.run();
            }
            return streams.stream()
                    .flatMap(no ->
                            layout.stream(no).flatMap(stream -> store.log().heads(stream.name())).stream())
                    .flatMap(log -> IntStream.range(0, log.heads().size())
                            .boxed()
                            .flatMap(at -> ends(
                                    new StreamPartition(log.stream(), at),
                                    log.heads().get(at).position())))
                    .map(config.upcasters()::upcastOrStored)
                    .filter(event -> !event.erased() && reader.types().test(event.type()))
                    .map(Event::payload)
                    .toList();
        }

        private Stream<Event> ends(StreamPartition partition, long head) {
            return LongStream.of(0, Math.max(0, head - PAGE))
                    .distinct()
                    .mapToObj(from -> store.log().read(partition, from, PAGE, PAGE_BYTES, Duration.ZERO))
                    .flatMap(batch -> batch.records().stream())
                    .map(record -> record.event());
        }

        private StartRefusedException refusal(Change change) {
            String type = reader.payload().getName()
                    + (change.shape().path().isEmpty()
                            ? ""
                            : " with " + change.shape().type().getName());
            return StartRefusedException.of(
                    """
                    the handler '%s' reads '%s' as %s, which drops the properties %s and adds %s, so renamed values \
                    would arrive empty. Nothing was changed.\
                    """.formatted(reader.child(), reader.route(), type, change.dropped(), change.added()),
                    """
                    Keep the stored name with @JsonProperty("%1$s"), or add an upcaster. @JsonAlias("%1$s") is safe \
                    only if no older release reads the new events, also after a rollback. For an unrelated removal, \
                    add @JsonIgnoreProperties("%1$s") to the class\
                    """.formatted(change.dropped().getFirst()));
        }
    }
}
