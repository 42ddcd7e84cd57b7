// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.kit;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.internal.ownership.ManagedStore;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/** A sink whose marker is in memory, for the tests of moves and restores that need no Redis or OpenSearch. */
public final class MarkedStore extends ManagedStore implements Projection {

    private final AtomicReference<String> marker;
    private final Projection target;

    private MarkedStore(AtomicReference<String> marker, Projection target) {
        super("the test's store", false);
        this.marker = marker;
        this.target = target;
    }

    /** Returns the sink of a new process. The marker outlives it. */
    public static Projection of(AtomicReference<String> marker, Projection target) {
        MarkedStore sink = new MarkedStore(marker, target);
        sink.registerFor(sink);
        return sink;
    }

    @Override
    public Outcome apply(Event event) throws Exception {
        ownership().guard();
        return target.apply(event);
    }

    @Override
    public Optional<String> storeId() {
        return Optional.of("marked");
    }

    @Override
    protected Marker readMarker(String database) {
        String owners = marker.get();
        return new Marker(owners, owners.isEmpty() ? Use.NONE : Use.OTHER);
    }

    @Override
    protected boolean writeMarker(Marker read, String owners, boolean replacesAll) {
        return marker.compareAndSet(read.owners(), owners);
    }

    @Override
    protected boolean hasId(String storeId) {
        return storeId.equals("marked");
    }

    @Override
    protected boolean isTest() {
        return false;
    }
}
