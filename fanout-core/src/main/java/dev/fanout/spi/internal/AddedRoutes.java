// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spi.internal;

import dev.fanout.StreamSpec;
import dev.fanout.spi.Layout;
import java.util.List;

/** Tells which routes this process has stored first. Processes that were already running do not append to them. */
public interface AddedRoutes {

    /** An entity type that a stream got while other streams already had it. */
    record Route(String stream, String entityType) {}

    /** Returns the routes that opening the store has added. Runs no statement. */
    List<Route> addedRoutes();

    static List<Route> of(List<StreamSpec> declared, Layout before) {
        return declared.stream()
                .flatMap(stream -> stream.entityTypes().stream().map(type -> new Route(stream.name(), type)))
                .filter(route -> {
                    List<String> carriers = before.streams().stream()
                            .filter(stream -> stream.entityTypes().contains(route.entityType()))
                            .map(Layout.Stream::name)
                            .toList();
                    return !carriers.isEmpty() && !carriers.contains(route.stream());
                })
                .toList();
    }
}
