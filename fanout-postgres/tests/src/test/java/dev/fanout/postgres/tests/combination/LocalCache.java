// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.combination;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.Subscriber;
import dev.fanout.Subscription;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** A subscriber that holds each entity's amount, and resumes on every new node from its last token. */
final class LocalCache implements Subscriber {

    /** Some seeds have a small buffer. The token of a subscription with a pending gap is invalid. */
    private static final Set<Gap> POSSIBLE =
            EnumSet.of(Gap.RETENTION, Gap.TOO_SLOW, Gap.EXPIRED_TOKEN, Gap.INVALID_TOKEN);

    private final Map<EntityRef, Long> amounts = new HashMap<>();
    private final Map<EntityRef, Long> versions = new HashMap<>();
    private final List<String> faults = new ArrayList<>();
    private boolean hadGap;
    private Subscription subscription;

    void moveTo(Fanout<?> node) {
        String token = null;
        if (subscription != null) {
            subscription.close();
            token = subscription.token();
        }
        subscription = node.subscribe(Application.STREAM, Filter.anyType(), null, token, this);
    }

    @Override
    public synchronized void onEvent(Event event, String next) {
        Long previous = versions.put(event.entity(), event.version());
        if (previous != null && event.version() != previous + 1) {
            faults.add(
                    "the subscriber got version " + event.version() + " of " + event.entity() + " after " + previous);
        }
        if (event.deleted()) {
            amounts.remove(event.entity());
        } else {
            amounts.put(event.entity(), DerivedStore.amountOf(event));
        }
    }

    @Override
    public synchronized void onGap(Gap gap, String next) {
        if (!POSSIBLE.contains(gap)) {
            faults.add("the subscriber got the gap " + gap);
        }
        hadGap = true;
        amounts.clear();
        versions.clear();
    }

    /** An entry may be absent after a gap, but never wrong. */
    synchronized List<String> differences(Primary primary) {
        List<String> differences = new ArrayList<>(faults);
        for (EntityRef entity : Primary.ENTITIES) {
            Long cached = amounts.get(entity);
            if (!Objects.equals(cached, primary.amount(entity)) && !(cached == null && hadGap)) {
                differences.add("the cache has " + cached + " for " + entity + ", and the primary has "
                        + primary.amount(entity));
            }
        }
        return differences;
    }
}
