// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.StreamSpec;
import java.util.ArrayList;
import java.util.List;

/** Tells which routes this process has stored first. Processes that were already running do not append to them. */
public interface AddedRoutes {

    /** An entity type that a stream got while other streams already had it. */
    record Route(String stream, String entityType) {}

    /** Runs no statement. */
    List<Route> added();

    static List<Route> of(List<StreamSpec> declared, Layout before) {
        List<Route> routes = new ArrayList<>();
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
        }
        return routes;
    }
}
