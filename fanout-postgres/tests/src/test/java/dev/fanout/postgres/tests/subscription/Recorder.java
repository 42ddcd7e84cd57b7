// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.subscription;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Subscriber;
import dev.fanout.postgres.tests.kit.Engines;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;

/** Records events as {@code id:version} and gaps by name, and can block after recording an event. */
class Recorder implements Subscriber {

    final List<String> calls = new CopyOnWriteArrayList<>();
    final List<Event> events = new CopyOnWriteArrayList<>();
    final List<String> tokens = new CopyOnWriteArrayList<>();
    private final CountDownLatch gate;

    Recorder() {
        this(new CountDownLatch(0));
    }

    Recorder(CountDownLatch gate) {
        this.gate = gate;
    }

    @Override
    public void onEvent(Event event, String token) throws Exception {
        events.add(event);
        tokens.add(token);
        calls.add(event.entity().id() + ":" + event.version() + (event.erased() ? " erased" : ""));
        gate.await();
    }

    @Override
    public void onGap(Gap gap, String token) throws Exception {
        tokens.add(token);
        calls.add(gap.name());
    }

    String lastToken() {
        return tokens.get(tokens.size() - 1);
    }

    Recorder expect(String... expected) {
        eventually(() -> assertThat(calls).containsExactly(expected));
        return this;
    }

    void expectLast(String call) {
        eventually(() -> assertThat(List.copyOf(calls)).last().isEqualTo(call));
    }

    static void eventually(ThrowingRunnable assertion) {
        Awaitility.await()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(5))
                .atMost(Engines.PATIENCE)
                .untilAsserted(assertion);
    }

    static EntityRef order(String id) {
        return EntityRef.of("order", id);
    }

    /** Appends an event to each order, in one transaction and in this order. */
    static void save(Fanout<?> fanout, String... ids) throws Exception {
        append(
                fanout,
                Stream.of(ids)
                        .map(id -> Append.to(order(id)).eventJson("order.saved", "{\"secret\":1}"))
                        .toArray(Append[]::new));
    }

    static <T> void append(Fanout<T> fanout, Append... appends) throws Exception {
        fanout.inTransaction(
                tx -> Stream.of(appends).map(one -> fanout.append(tx, one)).toList());
    }
}
