// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import dev.fanout.internal.store.Frontier;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Outbox.Request;
import dev.fanout.internal.store.StreamPartition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Builds a relay's poll request. By default it covers the whole outbox and asks for the events. */
final class PollBuilder {

    static final int LANE = 0;

    private final Lease lease;
    private final Map<StreamPartition, Long> tails = new HashMap<>();
    private Frontier frontier = Frontier.START;
    private boolean full;
    private boolean expected = true;
    private int limit = 4096;
    private long bytes = 4 << 20;
    private boolean withEvents = true;
    private boolean announce;
    private int lane = LANE;

    PollBuilder(Lease lease) {
        this.lease = lease;
    }

    PollBuilder of(int number) {
        lane = number;
        return this;
    }

    PollBuilder beyond(long mark, Frontier.Range... missing) {
        frontier = new Frontier(mark, List.of(missing));
        return this;
    }

    PollBuilder full() {
        full = true;
        return this;
    }

    PollBuilder expectingNoRows() {
        expected = false;
        return this;
    }

    PollBuilder limit(int rows) {
        limit = rows;
        return this;
    }

    PollBuilder bytes(long cap) {
        bytes = cap;
        return this;
    }

    PollBuilder withoutEvents() {
        withEvents = false;
        return this;
    }

    PollBuilder withKnownTail(StreamPartition partition, long tail) {
        tails.put(partition, tail);
        return this;
    }

    PollBuilder announcing() {
        announce = true;
        return this;
    }

    Request build() {
        return new Request(lease, lane, frontier, full, expected, limit, bytes, withEvents, tails, announce);
    }
}
