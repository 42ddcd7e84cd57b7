// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import dev.fanout.Event;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutSubscriber;

/** The template from which {@link KotlinNamesTest} defines its beans. */
class KotlinBean0 {

    @FanoutHandler(value = "charge", maxAttempts = "1", fallback = "failed")
    public void charge(KotlinNamesTest.Placed order) {
        throw new IllegalStateException("declined");
    }

    public void failedMangled(KotlinNamesTest.Placed order, String cause) {
        KotlinNamesTest.CALLS.add("failed " + order.id());
    }

    @FanoutSubscriber(stream = "orders", onGap = "clear")
    public void evict(Event event) {}

    public void clearMangled() {
        KotlinNamesTest.CALLS.add("cleared");
    }

    /** Stands for the body of a lambda in {@code clear}, which must not count as a second gap method. */
    static void clear$lambda$0() {}

    /** Must not count either. */
    public void clearAll() {}
}
