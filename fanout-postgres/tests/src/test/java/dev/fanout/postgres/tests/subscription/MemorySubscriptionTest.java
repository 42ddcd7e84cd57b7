// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.subscription;

import static dev.fanout.postgres.tests.subscription.Recorder.append;
import static dev.fanout.postgres.tests.subscription.Recorder.eventually;
import static dev.fanout.postgres.tests.subscription.Recorder.order;
import static dev.fanout.postgres.tests.subscription.Recorder.save;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Append;
import dev.fanout.ClosedException;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.Inspector.Tail;
import dev.fanout.LagLimits;
import dev.fanout.Settings;
import dev.fanout.Status;
import dev.fanout.Subscription;
import dev.fanout.Upcaster;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs subscriptions on the in-memory store, with real threads. A buffer holds 16 events. */
@Tag("long")
class MemorySubscriptionTest {

    private static final Settings SETTINGS =
            Engines.BRISK.pollInterval(Duration.ofMillis(20)).slabRecords(4);
    private static final Filter ALL = Filter.anyType();
    private static final StreamPartition PARTITION = new StreamPartition(1, 0);

    private final MemoryDatabase database = MemoryDatabase.create();
    private final List<Fanout<?>> engines = new ArrayList<>();
    private final CountDownLatch gate = new CountDownLatch(1);
    private final Fanout<MemoryTransaction> node = open(database.connect(), builder -> builder);

    MemorySubscriptionTest() {
        node.start();
    }

    @AfterEach
    void close() {
        gate.countDown();
        engines.forEach(Fanout::close);
    }

    @Test
    void each_subscriber_gets_the_later_events_of_its_filter_and_tenant() throws Exception {
        save(node, "old");
        awaitHead(1);
        Recorder all = subscribe(node, null);
        Recorder paid = new Recorder();
        open().subscribe("orders", Filter.type("order.paid"), paid);
        Recorder acme = new Recorder();
        node.subscribe("orders", ALL, "acme", null, acme);

        save(node, "a");
        append(node, Append.to(new EntityRef("acme", "order", "b")).eventJson("order.saved", "{}"));
        append(node, Append.to(order("a")).eventJson("order.paid", "{}"));

        all.expect("a:1", "b:1", "a:2");
        paid.expect("a:2");
        acme.expect("b:1");
        assertThat(all.tokens).allMatch(token -> token.matches("[\\w-]{20,40}"));
    }

    @Test
    void blocked_subscribers_delay_no_other_and_get_a_gap_when_they_fall_behind() throws Exception {
        List<Recorder> blocked =
                Stream.generate(() -> new Recorder(gate)).limit(50).toList();
        blocked.forEach(recorder -> node.subscribe("orders", ALL, recorder));
        Recorder healthy = subscribe(node, null);
        save(node, "a");
        blocked.forEach(recorder -> recorder.expect("a:1"));

        for (int version = 2; version <= 20; version++) {
            save(node, "a");
            healthy.expectLast("a:" + version);
        }
        assertThat(healthy.calls).hasSize(20);

        gate.countDown();
        blocked.forEach(recorder -> recorder.expect("a:1", "TOO_SLOW"));
        save(node, "b");
        blocked.forEach(recorder -> recorder.expect("a:1", "TOO_SLOW", "b:1"));
    }

    @Test
    void a_burst_of_many_buffers_causes_no_gap() throws Exception {
        Recorder recorder = subscribe(node, null);
        save(node, Stream.generate(() -> "a").limit(200).toArray(String[]::new));
        recorder.expect(IntStream.rangeClosed(1, 200).mapToObj(v -> "a:" + v).toArray(String[]::new));
    }

    @Test
    void a_token_resumes_elsewhere_in_order_across_repartitions() throws Exception {
        Recorder live = subscribe(node, null);
        int published = 0;
        for (int partitions : List.of(3, 2, 4)) {
            save(node, "a", "b", "c", "a");
            published += 4;
            int count = published;
            eventually(() -> assertThat(live.calls).hasSize(count));
            node.repartition("orders", partitions);
        }
        save(node, "a");
        live.expectLast("a:7");
        eventually(() -> assertThat(live.calls).hasSize(13));
        assertThat(live.calls.stream().filter(call -> call.startsWith("a"))).isSorted();

        // Each earlier token extends the other process's buffer backwards.
        Fanout<?> other = open();
        for (int index : List.of(11, 7, 6, 2, 0, 9)) {
            Recorder resumed = subscribe(other, live.tokens.get(index));
            eventually(() ->
                    assertThat(resumed.calls).containsExactlyInAnyOrderElementsOf(live.calls.subList(index + 1, 13)));
            assertThat(resumed.calls.stream().filter(call -> call.startsWith("a")))
                    .isSorted();
        }
    }

    @Test
    void the_token_of_a_subscription_passes_filtered_events() throws Exception {
        Subscription quiet = node.subscribe("orders", Filter.type("order.paid"), new Recorder());
        Recorder all = subscribe(node, null);
        save(node, "a", "b");
        all.expect("a:1", "b:1");
        eventually(() -> assertThat(quiet.token()).isEqualTo(all.lastToken()));
    }

    @Test
    void an_unusable_token_causes_one_gap() throws Exception {
        Recorder live = subscribe(node, null);
        save(node, Stream.generate(() -> "a").limit(20).toArray(String[]::new));
        live.expectLast("a:20");
        String token = live.lastToken();
        Fanout<?> elsewhere = open(MemoryStore.create(), builder -> builder);
        String foreign = elsewhere.subscribe("orders", ALL, new Recorder()).token();
        String otherStream = node.subscribe("users", ALL, new Recorder()).token();

        for (String invalid : List.of(
                "x", "é\r\n", "A".repeat(100_000), token + "AA", token.substring(0, 20), foreign, otherStream)) {
            subscribe(node, invalid).expect("INVALID_TOKEN");
        }
        Recorder expired = subscribe(open(), live.tokens.get(0)).expect("EXPIRED_TOKEN");
        Recorder afterGap = subscribe(node, expired.lastToken());
        save(node, "b");
        expired.expect("EXPIRED_TOKEN", "b:1");
        afterGap.expect("b:1");
    }

    @Test
    void an_edited_token_yields_no_events_of_another_tenant() throws Exception {
        Recorder live = subscribe(node, null);
        save(node, "a", "b", "c");
        live.expectLast("c:1");
        Random random = new Random(1);
        List<Recorder> recorders = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            ByteBuffer bytes = ByteBuffer.wrap(Base64.getUrlDecoder().decode(live.lastToken()));
            int length = bytes.limit() - Integer.BYTES;
            bytes.put(9 + random.nextInt(length - 9), (byte)
                    (random.nextBoolean() ? random.nextInt(3) : random.nextInt()));
            CRC32 crc = new CRC32();
            crc.update(bytes.array(), 0, length);
            bytes.putInt(length, (int) crc.getValue());
            Recorder recorder = new Recorder();
            recorders.add(recorder);
            node.subscribe("orders", ALL, "acme", Base64.getUrlEncoder().encodeToString(bytes.array()), recorder);
        }
        eventually(() -> {
            append(node, Append.to(new EntityRef("acme", "order", "own")).eventJson("order.saved", "{}"));
            assertThat(recorders).noneMatch(recorder -> recorder.events.isEmpty());
        });
        assertThat(recorders.stream().flatMap(recorder -> recorder.events.stream()))
                .allMatch(event -> event.entity().tenant().equals("acme"));
    }

    @Test
    void removed_records_cause_a_gap_for_a_subscriber_a_token_and_a_tail() throws Exception {
        MemoryStore store = database.connect();
        Recorder live = subscribe(open(store, builder -> builder), null);
        save(node, "a");
        String token = live.expect("a:1").lastToken();
        Tail tail = node.inspect().tail("orders", "", 10);
        store.cut();
        save(node, "a", "a");
        awaitHead(3);
        assertThat(node.inspect().tail("orders", tail.next(), 10).gap()).isFalse();
        database.removeRecords(PARTITION, 0, 2);
        store.mend();

        live.expect("a:1", "RETENTION");
        subscribe(open(), token).expect("RETENTION");
        Tail next = node.inspect().tail("orders", tail.next(), 10);
        assertThat(next.gap()).isTrue();
        assertThat(next.records()).hasSize(1);
        assertThat(node.inspect().tail("orders", next.next(), 10).gap()).isFalse();
        assertThat(node.inspect().tail("orders", "1.1", 10).gap()).isTrue();
    }

    @Test
    void a_restore_causes_a_gap_and_invalidates_tokens() throws Exception {
        Recorder live = subscribe(open(), null);
        save(node, "a");
        String token = live.expect("a:1").lastToken();
        String tail = node.inspect().tail("orders", "", 1).next();

        node.restored();

        live.expect("a:1", "RESTORE");
        subscribe(node, token).expect("INVALID_TOKEN");
        assertThat(node.inspect().tail("orders", tail, 1).gap()).isTrue();
        save(node, "a");
        live.expect("a:1", "RESTORE", "a:2");
        assertThat(live.events.get(1).incarnation()).isEqualTo(1);
    }

    @Test
    void a_position_that_a_crash_gave_to_another_record_causes_a_gap() throws Exception {
        MemoryStore store = database.connect();
        Recorder live = subscribe(open(store, builder -> builder), null);
        save(node, "a", "lost");
        String token = live.expect("a:1", "lost:1").lastToken();
        String tail = node.inspect().tail("orders", "", 1).next();
        store.cut();
        database.removeRecords(PARTITION, 1, 2);
        save(node, "missed", "b");
        awaitHead(3);
        store.mend();

        live.expect("a:1", "lost:1", "RESTORE");
        Fanout<?> other = open();
        subscribe(other, token).expect("RESTORE");
        subscribe(other, live.tokens.get(0)).expect("missed:1", "b:1");
        subscribe(other, token).expect("RESTORE");
        Tail next = node.inspect().tail("orders", tail, 1);
        assertThat(next.gap()).isTrue();
        assertThat(node.inspect().tail("orders", next.next(), 1).gap()).isFalse();
    }

    @Test
    void an_erasure_reaches_every_filter_and_leaves_no_payload_in_the_buffer() throws Exception {
        Recorder blocked = new Recorder(gate);
        node.subscribe("orders", ALL, blocked);
        Recorder filtered = new Recorder();
        node.subscribe("orders", Filter.type("order.paid"), filtered);
        Fanout<?> other = open();
        Recorder live = subscribe(other, null);
        save(node, "first", "a", "b");
        live.expectLast("b:1");
        blocked.expect("first:1");
        node.stop(Engines.PATIENCE);

        node.erase(order("a"));

        // No relay runs, so the last tombstone is not published yet.
        Recorder resumedElsewhere = subscribe(other, live.tokens.get(0)).expect("a:1 erased", "b:1");
        Recorder resumedHere = subscribe(node, live.tokens.get(0)).expect("a:1 erased", "b:1");
        assertThat(resumedHere.events).isEqualTo(resumedElsewhere.events);
        node.start();
        gate.countDown();
        blocked.expect("first:1", "a:1 erased", "b:1", "a:2 erased");
        filtered.expectLast("a:2 erased");
    }

    @Test
    void a_failing_subscriber_gets_a_gap_until_it_accepts_it() throws Exception {
        AtomicBoolean refused = new AtomicBoolean();
        Recorder failing = new Recorder() {
            @Override
            public void onEvent(Event event, String token) throws Exception {
                if (event.entity().id().equals("bad")) {
                    throw new AssertionError("secret");
                }
                super.onEvent(event, token);
            }

            @Override
            public void onGap(Gap gap, String token) throws Exception {
                super.onGap(gap, token);
                if (!refused.getAndSet(true)) {
                    throw new IllegalStateException("secret");
                }
            }
        };
        Subscription subscription = node.subscribe("orders", ALL, failing);
        save(node, "a", "bad", "b");

        failing.expect("a:1", "SUBSCRIBER_FAILED", "SUBSCRIBER_FAILED", "b:1");
        eventually(() -> assertThat(problems()).contains("subscriber_failing"));
        assertThat(node.status().problems().toString()).doesNotContain("secret");
        subscription.close();
        eventually(() -> assertThat(problems()).isEmpty());
    }

    @Test
    void events_are_upcast_and_a_failed_upcast_is_a_gap_for_those_who_want_the_type() throws Exception {
        Fanout<?> newer = open(
                database.connect(),
                builder -> builder.upcaster(Upcaster.ofJson("order.saved", 1, json -> {
                            if (json.contains("bad")) {
                                throw new IllegalStateException("no");
                            }
                            return "{\"new\":true}";
                        })
                        .renameTo("order.stored", 1)));
        Recorder stored = new Recorder();
        newer.subscribe(
                "orders", Filter.type("order.stored").where("payload.new").equalTo(true), stored);
        Recorder paid = new Recorder();
        newer.subscribe("orders", Filter.type("order.paid"), paid);
        append(node, Append.to(order("a")).eventJson("order.saved", "{\"bad\":1}"));
        save(node, "a");
        append(node, Append.to(order("a")).eventJson("order.paid", "{}"));

        stored.expect("UNREADABLE_EVENT", "a:2");
        paid.expect("a:3");
        assertThatThrownBy(() -> newer.subscribe("orders", Filter.type("order.saved"), paid))
                .hasMessageContainingAll("a subscriber of stream 'orders'", "order.stored");
    }

    @Test
    void an_outage_raises_the_staleness_and_a_subscription_from_that_time_begins_with_a_gap() throws Exception {
        MemoryStore store = database.connect();
        Fanout<?> other = open(store, builder -> builder);
        Recorder early = new Recorder();
        Subscription subscription = other.subscribe("orders", ALL, early);
        store.cut();
        Recorder late = new Recorder();
        other.subscribe("users", ALL, late);
        String token = subscription.token();
        assertThat(other.subscribe("orders", ALL, null, token, new Recorder()).token())
                .isEqualTo(token);
        assertThat(other.subscribe("orders", ALL, null, "a\r\nb", new Recorder())
                        .token())
                .matches("\\w+");
        save(node, "a");
        eventually(() -> assertThat(subscription.staleness()).isGreaterThan(Duration.ofMillis(100)));

        store.mend();
        early.expect("a:1");
        late.expect("LATE_START");
    }

    @Test
    void a_blocked_subscriber_and_a_deleted_stream_show_in_the_status_of_every_process() throws Exception {
        Fanout<?> other = Fanout.builder(database.connect())
                .settings(SETTINGS)
                .lagLimits(LagLimits.defaults().late(Duration.ofMillis(60)))
                .build();
        engines.add(other);
        other.subscribe("orders", ALL, new Recorder(gate));
        save(node, "a");
        eventually(() -> assertThat(problems()).contains("subscriber_slow"));
        gate.countDown();
        eventually(() -> assertThat(problems()).isEmpty());

        Recorder users = new Recorder();
        other.subscribe("users", ALL, users);
        other.deleteStream("users");
        users.expect("STREAM_DELETED");
        eventually(() -> assertThat(problems()).contains("subscription_stale"));
        open();
        users.expect("STREAM_DELETED", "STREAM_DELETED");
        eventually(() -> assertThat(problems()).isEmpty());
    }

    @Test
    void stopping_interrupts_a_blocked_call_and_works_from_within_a_call() throws Exception {
        Recorder blocked = new Recorder(gate);
        Subscription subscription = node.subscribe("orders", ALL, blocked);
        CompletableFuture<Subscription> self = new CompletableFuture<>();
        Recorder once = new Recorder() {
            @Override
            public void onEvent(Event event, String token) throws Exception {
                self.get().close();
                super.onEvent(event, token);
            }
        };
        self.complete(node.subscribe("orders", ALL, once));
        Recorder witness = subscribe(node, null);
        save(node, "a", "b");
        blocked.expect("a:1");

        assertThat(subscription.stop(Duration.ZERO)).isFalse();
        assertThat(subscription.stop(Engines.PATIENCE)).isTrue();
        save(node, "c");
        witness.expectLast("c:1");
        blocked.expect("a:1");
        once.expect("a:1");
    }

    @Test
    void closing_the_engine_ends_the_threads_of_its_subscribers() throws Exception {
        Set<Thread> threads = ConcurrentHashMap.newKeySet();
        Recorder recorder = new Recorder() {
            @Override
            public void onEvent(Event event, String token) throws Exception {
                threads.add(Thread.currentThread());
                super.onEvent(event, token);
            }
        };
        node.subscribe("orders", ALL, recorder);
        save(node, "a");
        recorder.expect("a:1");
        assertThatThrownBy(() -> node.subscribe("unknown", ALL, recorder)).hasMessageContaining("no stream 'unknown'");

        assertThat(node.close(Engines.PATIENCE)).isTrue();

        assertThat(threads).noneMatch(Thread::isAlive);
        assertThatThrownBy(() -> node.subscribe("orders", ALL, recorder)).isInstanceOf(ClosedException.class);
    }

    private List<String> problems() {
        return node.status().problems().stream().map(Status.Problem::kind).toList();
    }

    private void awaitHead(long head) {
        eventually(() -> assertThat(node.inspect().tail("orders", "", 1).records())
                .anyMatch(record -> record.position() == head - 1));
    }

    private static Recorder subscribe(Fanout<?> fanout, String token) {
        Recorder recorder = new Recorder();
        fanout.subscribe("orders", ALL, null, token, recorder);
        return recorder;
    }

    private Fanout<MemoryTransaction> open() {
        return open(database.connect(), builder -> builder);
    }

    private Fanout<MemoryTransaction> open(MemoryStore store, UnaryOperator<FanoutBuilder<MemoryTransaction>> more) {
        FanoutBuilder<MemoryTransaction> builder = Fanout.builder(store)
                .settings(SETTINGS)
                .lagLimits(LagLimits.defaults().late(Duration.ofMillis(600)))
                .stream("orders", s -> s.entities("order").partitions(1))
                .stream("users", s -> s.entities("user"));
        Fanout<MemoryTransaction> fanout = more.apply(builder).build();
        engines.add(fanout);
        return fanout;
    }
}
