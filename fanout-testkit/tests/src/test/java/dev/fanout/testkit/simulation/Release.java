// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.ChildSpec;
import dev.fanout.Event;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.Outcome;
import dev.fanout.StreamSpec;
import dev.fanout.StreamSpec.Partitioner;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.plan.Application;
import dev.fanout.internal.plan.Reader;
import dev.fanout.internal.plan.StoredLayout;
import dev.fanout.internal.plan.StreamPlan;
import dev.fanout.internal.plan.StreamPlanner;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One release of a service, which it declares as the starter would. Its text is the service's name, and then these words:
 *
 * <ul>
 *   <li>{@code report(order,customer)} is a handler of two entity types. {@code @orders} after it names its stream, and the options
 *       are {@code :queue}, {@code :joins}, {@code :parallel}, {@code :history}, {@code :beginning} and {@code :model}.
 *   <li>{@code hook@orders} is a projection that takes every event of a stream.
 *   <li>{@code ~cache(order)} is a subscriber.
 *   <li>{@code orders.entities=order} sets a property of a stream.
 * </ul>
 *
 * @param taps the stream of each projection that takes every event
 */
record Release(
        String service,
        List<Handler> handlers,
        Map<String, String> taps,
        List<Application.Subscriber> subscribers,
        Map<String, StreamSpec> streams) {

    /** Every release has an event class for each of these. */
    static final List<String> TYPES = List.of("customer", "invoice", "order");

    private static final Pattern READER = Pattern.compile("(~?)([\\w-]+)(?:\\((.+)\\))?(?:@([\\w.-]+))?((?::\\w+)*)");
    private static final Pattern PROPERTY = Pattern.compile("(.+)\\.(\\w+)=(.+)");

    record Handler(String name, SortedSet<String> types, String stream, List<String> options) {

        boolean is(String option) {
            return options.contains(option);
        }

        Filter filter() {
            String[] more = types.stream().skip(1).map(Release::eventType).toArray(String[]::new);
            return Filter.type(eventType(types.first()), more);
        }
    }

    static Release parse(String text) {
        List<String> words = List.of(text.strip().split("\\s+", -1));
        Release release = new Release(
                words.getFirst(), new ArrayList<>(), new LinkedHashMap<>(), new ArrayList<>(), new LinkedHashMap<>());
        words.stream().skip(1).forEach(release::add);
        return release;
    }

    static String eventType(String entity) {
        return entity + ".changed";
    }

    private void add(String word) {
        Matcher property = PROPERTY.matcher(word);
        Matcher reader = READER.matcher(word);
        if (property.matches()) {
            StreamSpec stream = streams.computeIfAbsent(property.group(1), StreamSpec::named);
            streams.put(stream.name(), with(stream, property.group(2), property.group(3)));
        } else if (!reader.matches()) {
            throw new IllegalArgumentException(word);
        } else if (reader.group(3) == null) {
            taps.put(reader.group(2), reader.group(4));
        } else {
            SortedSet<String> types = new TreeSet<>(List.of(reader.group(3).split(",", -1)));
            if (reader.group(1).isEmpty()) {
                String stream = reader.group(4) == null ? "" : reader.group(4);
                handlers.add(new Handler(
                        reader.group(2), types, stream, List.of(reader.group(5).split(":", -1))));
            } else {
                subscribers.add(new Application.Subscriber(reader.group(2), types));
            }
        }
    }

    private static StreamSpec with(StreamSpec stream, String property, String value) {
        return switch (property) {
            case "entities" -> stream.entities(value.split(",", -1));
            case "including" -> stream.including(value.split(",", -1));
            case "partitions" -> stream.partitions(Integer.parseInt(value));
            case "partitioner" -> stream.partitioner(Partitioner.valueOf(value));
            case "lane" -> stream.lane(Integer.parseInt(value));
            default -> throw new IllegalArgumentException(property);
        };
    }

    /**
     * Declares the streams and the children.
     *
     * @param receive gets each reader's name with each of its events
     */
    void declare(
            FanoutBuilder<MemoryTransaction> builder, BiConsumer<String, Event> receive, Consumer<StreamPlan> planned) {
        streams.forEach((name, stream) -> builder.stream(name, _ -> stream));
        taps.forEach((name, stream) ->
                builder.child(name, child -> child.of(stream).projection(event -> applied(name, event, receive))));
        Map<Reader, ChildSpec<MemoryTransaction>> readers = new LinkedHashMap<>();
        for (Handler handler : handlers) {
            ChildSpec<MemoryTransaction> child = child(handler, receive);
            if (handler.is("model")) {
                EngineAccess.of(builder).impliedHistory(handler.name());
            }
            List<String> classes = List.of(service + "." + handler.name());
            readers.put(
                    new Reader(
                            service,
                            classes,
                            child,
                            handler.stream(),
                            handler.types(),
                            handler.types(),
                            handler.is("model")),
                    child);
        }
        Application application = new Application(
                service, List.copyOf(readers.keySet()), subscribers, taps.keySet(), Set.copyOf(TYPES), !taps.isEmpty());
        EngineAccess.of(builder).beforeBuild((declared, stored) -> {
            StreamPlan plan = StreamPlanner.plan(
                    Collections.unmodifiableMap(declared), StoredLayout.read(stored, false), application);
            declared.putAll(plan.streams());
            readers.forEach((reader, child) ->
                    builder.child(reader.name(), _ -> child.of(plan.ofReaders().get(reader.name()))));
            EngineAccess.of(builder).handlers(plan.handlers());
            planned.accept(plan);
        });
    }

    private static ChildSpec<MemoryTransaction> child(Handler handler, BiConsumer<String, Event> receive) {
        ChildSpec<MemoryTransaction> child = ChildSpec.named(handler.name());
        if (handler.is("queue")) {
            child = child.queue();
        } else if (handler.is("joins")) {
            child = child.filter(handler.filter()).transactional((event, _) -> applied(handler.name(), event, receive));
        } else {
            child = child.filter(handler.filter()).projection(event -> applied(handler.name(), event, receive));
        }
        child = handler.is("parallel") ? child.concurrency(4) : child;
        return handler.is("history") ? child.fromHistory() : handler.is("beginning") ? child.fromBeginning() : child;
    }

    private static Outcome applied(String reader, Event event, BiConsumer<String, Event> receive) {
        receive.accept(reader, event);
        return Outcome.applied();
    }
}
