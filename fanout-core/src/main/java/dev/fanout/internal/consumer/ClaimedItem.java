// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.Event;
import dev.fanout.FanoutException;
import dev.fanout.Queue.Item;
import dev.fanout.Queue.Progress;
import dev.fanout.internal.log.WithdrawnEvents;
import dev.fanout.internal.store.Claims.Claim;
import dev.fanout.internal.store.Claims.InstanceQueue;
import dev.fanout.internal.store.Withdrawals.Reader;
import java.util.List;

/**
 * A claimed item, with the identifiers that the store needs to settle it.
 *
 * @param queue the name of the queue that it was claimed from
 * @param instanceQueue the instance queue that holds it
 */
record ClaimedItem(String queue, InstanceQueue instanceQueue, Claim claim, Event event, ItemCall call)
        implements Item, ItemCall.Source {

    ClaimedItem(String queue, InstanceQueue instanceQueue, Claim claim, Event event) {
        this(queue, instanceQueue, claim, event, new ItemCall(claim));
    }

    @Override
    public String tenant() {
        return instanceQueue.tenant();
    }

    @Override
    public String instance() {
        return instanceQueue.id();
    }

    @Override
    public int attempt() {
        return claim.attempt();
    }

    @Override
    public Progress progress() {
        return call.progress();
    }

    @Override
    public void progress(long done, long total) {
        call.report(new Progress(done, total));
    }

    /** Returns items as their instances receive them: with a deletion in place of a withdrawn document. */
    static List<Item> received(List<ClaimedItem> items, WithdrawnEvents documents) {
        return List.copyOf(documents.replace(
                items, ClaimedItem::event, item -> Reader.instance(item.instanceQueue.no()), ClaimedItem::with));
    }

    ClaimedItem with(Event other) {
        return new ClaimedItem(queue, instanceQueue, claim, other, call);
    }

    /** Returns an item that the application has handed back, or refuses one that is not from this queue. */
    static ClaimedItem of(String queue, Item item) {
        if (!(item instanceof ClaimedItem claimed)) {
            throw new IllegalArgumentException("an item that was not claimed from a queue: " + item);
        }
        if (!claimed.queue().equals(queue)) {
            throw new IllegalArgumentException("queue '" + queue + "' was handed an item of instance "
                    + claimed.tenant() + "/" + FanoutException.oneLine(claimed.instance())
                    + " that was claimed from queue '" + claimed.queue()
                    + "': settle it there; none of these items was changed");
        }
        return claimed;
    }
}
