// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/**
 * Wraps a projection and records its acknowledged events so that a test can deliver them again: in order, as after a
 * crash, or shuffled, as with delayed writes. Thread-safe.
 */
final class Redelivery implements Projection {

    private final Projection projection;
    private final List<Event> delivered = Collections.synchronizedList(new ArrayList<>());

    private Redelivery(Projection projection) {
        this.projection = projection;
    }

    /**
     * Wraps a projection.
     *
     * @param projection the projection under test
     * @return a projection to declare in its place
     */
    static Redelivery of(Projection projection) {
        return new Redelivery(projection);
    }

    @Override
    public Outcome apply(Event event) throws Exception {
        Outcome outcome = projection.apply(event);
        if (outcome.acknowledged()) {
            delivered.add(event);
        }
        return outcome;
    }

    @Override
    public void reset() throws Exception {
        projection.reset();
    }

    @Override
    public Optional<String> storeId() throws Exception {
        return projection.storeId();
    }

    /** {@return the events acknowledged so far, in delivery order} */
    List<Event> delivered() {
        synchronized (delivered) {
            return List.copyOf(delivered);
        }
    }

    /**
     * Redelivers all recorded events in their original order.
     *
     * @throws Exception if the projection throws
     */
    void again() throws Exception {
        replay(delivered());
    }

    /**
     * Redelivers all recorded events in random order.
     *
     * @param seed the seed that determines the order
     * @throws Exception if the projection throws
     */
    void outOfOrder(long seed) throws Exception {
        List<Event> shuffled = new ArrayList<>(delivered());
        Collections.shuffle(shuffled, new Random(seed));
        replay(shuffled);
    }

    private void replay(List<Event> events) throws Exception {
        for (Event event : events) {
            Outcome outcome = projection.apply(event);
            if (!outcome.acknowledged()) {
                throw new AssertionError("redelivered event " + event + " was not acknowledged: " + outcome);
            }
        }
    }
}
