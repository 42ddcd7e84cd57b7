// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.differential;

import dev.fanout.EntityRef;
import dev.fanout.Rate;
import dev.fanout.RateLimits.Target;
import dev.fanout.internal.store.RateLimitRecords;
import dev.fanout.internal.store.RateLimitRecords.Source;
import java.time.Duration;
import java.util.List;

/** Changes a rate limit or its schedule, and reads the limits. The rates are so low that elapsed time does not matter. */
record RateOperation(Action action, Target target, Source source, Rate rate) implements Operation {

    enum Action {
        PUT,
        REMOVE,
        RESERVE,
        CANCEL,
        SWEEP
    }

    static RateOperation draw(Dice dice) {
        return new RateOperation(
                dice.coin() ? Action.RESERVE : dice.pick(List.of(Action.values())),
                dice.rarely()
                        ? Target.ofInstance(World.QUEUE, EntityRef.DEFAULT_TENANT, "one")
                        : Target.ofChild("search"),
                dice.pick(List.of(Source.values())),
                Rate.perHour(1 + dice.below(2)));
    }

    @Override
    public <T> String on(Side<T> side) {
        RateLimitRecords records = side.store.rateLimits();
        long before = records.stamp();
        String answer = "";
        switch (action) {
            case PUT -> records.put(target, source, rate);
            case REMOVE -> answer = "removed " + records.remove(target, source);
            case RESERVE -> answer = Words.roughly(records.reserve(target, rate, 1, Duration.ofMinutes(15)));
            case CANCEL -> records.cancel(target, Duration.ZERO);
            case SWEEP -> records.sweep();
        }
        return answer + ", changed " + (records.stamp() != before) + ", "
                + records.list().stream()
                        .map(limit ->
                                limit.target() + " " + limit.rate() + " " + limit.declared() + " " + limit.overridden())
                        .sorted()
                        .toList();
    }
}
