// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spi.internal;

import dev.fanout.StreamSpec;
import dev.fanout.spi.Layout;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Tells which routes this process has stored first. Processes that were already running do not append to them. */
public interface AddedRoutes {

    /** An entity type that a stream got while other streams already had it. */
    record Route(String stream, String entityType) {}

    /** A stream that existed before it was included in another existing one. */
    record Source(String stream, String source) {}

    /** What opening the store has added. */
    record Added(List<Route> routes, List<Source> sources) {
        public static final Added NOTHING = new Added(List.of(), List.of());
    }

    /** Runs no statement. */
    Added added();

    static Added of(List<StreamSpec> declared, Layout before, Map<Integer, List<Integer>> sourcesBefore) {
        List<Route> routes = new ArrayList<>();
        List<Source> sources = new ArrayList<>();
        for (StreamSpec spec : declared) {
            for (String type : spec.entityTypes()) {
                List<String> carriers = before.streams().stream()
                        .filter(stream -> stream.entityTypes().contains(type))
                        .map(Layout.Stream::name)
                        .toList();
                if (!carriers.isEmpty() && !carriers.contains(spec.name())) {
                    routes.add(new Route(spec.name(), type));
                }
            }
            before.stream(spec.name())
                    .ifPresent(stream -> spec.included().stream()
                            .flatMap(name -> before.stream(name).stream())
                            .filter(source -> !Inclusions.roots(stream.no(), sourcesBefore)
                                    .contains(source.no()))
                            .forEach(source -> sources.add(new Source(spec.name(), source.name()))));
        }
        return new Added(routes, sources);
    }
}
