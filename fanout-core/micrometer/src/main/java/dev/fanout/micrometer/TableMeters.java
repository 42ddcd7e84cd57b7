// SPDX-License-Identifier: Apache-2.0
package dev.fanout.micrometer;

import dev.fanout.FanoutException;
import dev.fanout.internal.store.TableSize;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The size and growth of each table. They change slowly, so they are read with every twelfth status. */
final class TableMeters {

    private static final Logger LOG = LoggerFactory.getLogger(TableMeters.class);
    private static final int REFRESHES_PER_READ = 12;

    private final Supplier<List<TableSize>> source;
    private final MeterGroup parent;
    private final Map<String, MeterGroup> groups = new HashMap<>();
    private volatile Map<String, TableSize> sizes = Map.of();
    private long refreshes;
    private boolean removed;

    TableMeters(Supplier<List<TableSize>> source, MeterGroup parent) {
        this.source = source;
        this.parent = parent;
    }

    /** Called by the poller's thread only. A failure makes the gauges NaN, and does not affect the other meters. */
    void refresh() {
        if (refreshes++ % REFRESHES_PER_READ != 0) {
            return;
        }
        try {
            sizes = source.get().stream().collect(Collectors.toMap(TableSize::table, size -> size));
        } catch (FanoutException failure) {
            sizes = Map.of();
            LOG.debug("cannot read the table sizes", failure);
        }
        sizes.keySet().forEach(this::register);
    }

    private synchronized void register(String table) {
        if (removed || groups.containsKey(table)) {
            return;
        }
        MeterGroup group = parent.with("table", table);
        groups.put(table, group);
        group.gauge(
                "fanout.table.size.bytes",
                "Size of a table with its indexes",
                () -> read(table, size -> (double) size.bytes()));
        group.gauge(
                "fanout.table.daily.growth.bytes",
                "Growth of a table over the last day",
                () -> read(
                        table,
                        size -> size.bytesPerDay().stream()
                                .asDoubleStream()
                                .findAny()
                                .orElse(Double.NaN)));
    }

    synchronized void remove() {
        removed = true;
        groups.values().forEach(MeterGroup::remove);
    }

    private double read(String table, ToDoubleFunction<TableSize> value) {
        TableSize size = sizes.get(table);
        return size != null ? value.applyAsDouble(size) : Double.NaN;
    }
}
