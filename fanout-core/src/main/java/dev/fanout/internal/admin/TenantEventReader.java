// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import dev.fanout.Event;
import dev.fanout.FanoutException;
import dev.fanout.Settings;
import dev.fanout.StreamSpec.Partitioner;
import dev.fanout.internal.engine.Engine;
import dev.fanout.internal.log.WithdrawnEvents;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.Withdrawals.Reader;
import java.util.ArrayList;
import java.util.List;

/** Reads the events of a tenant, in any process. */
public record TenantEventReader(Engine<?> engine) {

    /**
     * Reads the next page of a tenant's events.
     *
     * @param after the sequence number of the last event already read
     * @throws IllegalArgumentException if the stream is unknown or not partitioned by tenant, or {@code after} is
     *     negative
     */
    public List<Event> read(String stream, String tenant, long after) {
        if (after < 0) {
            throw new IllegalArgumentException("events of tenant " + tenant + " after number " + after
                    + ": numbers begin at 1; use 0 for all events");
        }
        Storage<?> store = engine.requireOpen();
        Settings settings = engine.engineConfig().settings();
        int no = numbering(stream).no();
        List<Event> stored = store.log().readTenant(no, tenant, after, settings.slabRecords(), settings.slabBytes());
        return upcast(new WithdrawnEvents(store).of(Reader.stream(no), stored));
    }

    /** Ends the page before an event that cannot be upcast, so that the caller receives all events up to it. */
    private List<Event> upcast(List<Event> stored) {
        List<Event> page = new ArrayList<>(stored.size());
        try {
            stored.forEach(event -> page.add(engine.engineConfig().upcasters().upcast(event)));
        } catch (FanoutException unreadable) {
            if (page.isEmpty()) {
                throw unreadable;
            }
        }
        return page;
    }

    private Layout.Stream numbering(String name) {
        Layout.Stream stream = TailReader.requireStream(engine.layout().orElseThrow(), name);
        if (stream.partitioner() != Partitioner.TENANT) {
            throw new IllegalArgumentException(
                    "stream '" + name + "' is not partitioned by tenant, and so has no order of a"
                            + " tenant's events: publish them to one that is, StreamSpec.partitioner(TENANT)");
        }
        return stream;
    }
}
