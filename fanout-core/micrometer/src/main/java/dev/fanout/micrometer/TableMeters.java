// SPDX-License-Identifier: Apache-2.0
package dev.fanout.micrometer;

import dev.fanout.FanoutException;
import dev.fanout.internal.store.TableSize;
import java.util.List;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The size and growth of each table. They change slowly, so they are read with every twelfth status. */
final class TableMeters extends KeyedMeters<String, TableSize> {

    private static final Logger LOG = LoggerFactory.getLogger(TableMeters.class);
    private static final int REFRESHES_PER_READ = 12;

    private final Supplier<List<TableSize>> source;
    private long refreshes;

    TableMeters(Supplier<List<TableSize>> source, MeterGroup parent) {
        super(parent, TableSize::table);
        this.source = source;
    }

    /** Called by the poller's thread only. A failure makes the gauges NaN, and does not affect the other meters. */
    void refresh() {
        if (refreshes++ % REFRESHES_PER_READ != 0) {
            return;
        }
        try {
            add(source.get());
        } catch (FanoutException failure) {
            add(List.of());
            LOG.debug("cannot read the table sizes", failure);
        }
    }

    @Override
    List<MeterGroup> register(MeterGroup parent, String table) {
        MeterGroup group = parent.with("table", table);
        group.gauge("fanout.table.size.bytes", "Size of a table with its indexes", read(table, size ->
                (double) size.bytes()));
        group.gauge(
                "fanout.table.daily.growth.bytes",
                "Growth of a table over the last day",
                read(
                        table,
                        size -> size.bytesPerDay().stream()
                                .asDoubleStream()
                                .findAny()
                                .orElse(Double.NaN)));
        return List.of(group);
    }
}
