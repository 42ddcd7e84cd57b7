// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.erasure;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;

/** A projection that records its calls, and answers them with a function. */
final class Recorder implements Projection {

    final List<Event> calls = new CopyOnWriteArrayList<>();
    private final Function<Event, Outcome> answer;

    Recorder() {
        this(event -> Outcome.applied());
    }

    Recorder(Function<Event, Outcome> answer) {
        this.answer = answer;
    }

    @Override
    public Outcome apply(Event event) {
        calls.add(event);
        return answer.apply(event);
    }

    @Override
    public void reset() {
        calls.clear();
    }

    /** Returns the ids of the entities whose erasure it was given. */
    List<String> erased() {
        return calls.stream()
                .filter(Event::erased)
                .map(event -> event.entity().id())
                .distinct()
                .toList();
    }

    long callsFor(String id) {
        return calls.stream().filter(event -> event.entity().id().equals(id)).count();
    }
}
