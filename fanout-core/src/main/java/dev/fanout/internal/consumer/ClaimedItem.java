// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.Event;
import dev.fanout.Queue.Item;
import dev.fanout.spi.Claims.Claim;
import dev.fanout.spi.Claims.Line;

/**
 * A claimed item, with the identifiers that the store needs to settle it.
 *
 * @param queue the name of the queue that it was claimed from
 * @param line the instance queue
 */
record ClaimedItem(String queue, Line line, Claim claim, Event event) implements Item {

    @Override
    public String tenant() {
        return line.tenant();
    }

    @Override
    public String instance() {
        return line.id();
    }

    @Override
    public int attempt() {
        return claim.attempt();
    }
}
