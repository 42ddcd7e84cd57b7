// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.AsyncSink;
import dev.fanout.ChildSpec;
import dev.fanout.ConsumerSpec;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Settings;
import dev.fanout.postgres.internal.platform.SystemPlatform;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A call that gives up at fanout's interrupt is repeated, and a call that never notices it is acknowledged. */
@Tag("long")
class InterruptedCallsTest {

    private static final Duration TIMEOUT = Duration.ofMillis(300);

    /** How a call waits until it is interrupted, and then returns normally. */
    enum GivesUp {
        RESTORES_THE_FLAG,
        LEAVES_THE_FLAG_CLEARED,
        POLLS_THE_FLAG,
        READS_A_CHANNEL
    }

    private final MemoryDatabase database = MemoryDatabase.create(SteppingClock.over(System::nanoTime, Instant.EPOCH));
    private final List<String> done = new CopyOnWriteArrayList<>();
    private final AtomicBoolean hasWaited = new AtomicBoolean();
    private final CountDownLatch waiting = new CountDownLatch(1);
    private final List<Fanout<MemoryTransaction>> nodes = new ArrayList<>();

    @AfterEach
    void close() {
        nodes.forEach(Fanout::close);
    }

    @ParameterizedTest
    @EnumSource
    void a_single_event_is_delivered_again(GivesUp how) {
        deliver(child -> child.projection(event -> work(event, how)));

        assertThat(done).containsExactly("1", "2", "3");
    }

    @ParameterizedTest
    @EnumSource(names = {"RESTORES_THE_FLAG", "LEAVES_THE_FLAG_CLEARED"})
    void a_batch_that_acknowledges_everything_is_delivered_again(GivesUp how) {
        deliver(child -> child.projection(batches(event -> work(event, how))));

        assertThat(done).containsSubsequence("1", "2", "3");
    }

    @Test
    void a_batch_that_continues_and_fails_at_a_later_event_is_delivered_again() {
        deliver(child ->
                child.projection(batches(event -> Thread.currentThread().isInterrupted()
                        ? Outcome.failed(new InterruptedException())
                        : work(event, GivesUp.RESTORES_THE_FLAG))));

        assertThat(done).containsSubsequence("1", "2", "3");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_batch_that_reports_the_interrupt_keeps_its_earlier_events(boolean asFailure) {
        Outcome report = asFailure ? Outcome.failed(new InterruptedException()) : null;
        deliver(child -> child.projection(batches(event -> {
            Outcome outcome = Thread.currentThread().isInterrupted() ? null : work(event, GivesUp.RESTORES_THE_FLAG);
            return Thread.currentThread().isInterrupted() ? report : outcome;
        })));

        assertThat(done).containsExactly("1", "2", "3");
    }

    @ParameterizedTest
    @EnumSource(names = {"RESTORES_THE_FLAG", "LEAVES_THE_FLAG_CLEARED"})
    void an_asynchronous_sink_sends_only_that_event_again(GivesUp how) {
        deliver(child -> child.projection(AsyncSink.of(event -> CompletableFuture.completedFuture(work(event, how)))));

        assertThat(done).containsExactly("1", "2", "3");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_call_that_was_blocked_in_a_socket_read_is_acknowledged_once(boolean takesBatches) {
        Function<Event, Outcome> slow = event -> {
            if (event.version() == 2) {
                readUntilTheSocketTimesOut();
                // This clears the flag and sets it again, as loading a class and logging can.
                new CompletableFuture<>()
                        .completeOnTimeout(true, 10, MILLISECONDS)
                        .join();
            }
            done.add(String.valueOf(event.version()));
            return Outcome.applied();
        };
        deliver(child -> child.projection(takesBatches ? batches(slow) : slow::apply));

        assertThat(done).containsExactly("1", "2", "3");
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "transactional", "consumer"})
    void a_call_that_gives_up_at_the_shutdown_is_delivered_by_the_next_node(String kind) throws Exception {
        Function<Event, Outcome> handler = event -> work(event, GivesUp.RESTORES_THE_FLAG);
        Settings settings =
                Settings.defaults().heartbeatInterval(Duration.ofSeconds(1)).leaseLength(Duration.ofSeconds(3));
        for (int i = 0; i < 2; i++) {
            Fanout<MemoryTransaction> node = start(settings, child -> switch (kind) {
                case "plain" -> child.projection(handler::apply);
                case "transactional" -> child.transactional((event, tx) -> handler.apply(event));
                default -> child.queue();
            });
            if (kind.equals("consumer")) {
                node.queue("handler").register(InstanceSpec.of("all"));
                node.queue("handler")
                        .consume(ConsumerSpec.of(item -> handler.apply(item.event()))
                                .lease(Duration.ofSeconds(3)));
            }
            if (i == 0) {
                append(node);
                assertThat(waiting.await(30, SECONDS)).isTrue();
                assertThat(node.close(Duration.ofMillis(100))).isFalse();
            }
        }

        await().atMost(Duration.ofSeconds(60)).until(() -> done.contains("3"));
        assertThat(done).containsSubsequence("1", "2", "3");
    }

    /** Gives up the second event once. */
    private Outcome work(Event event, GivesUp how) {
        if (event.version() == 2 && !hasWaited.getAndSet(true)) {
            waiting.countDown();
            awaitInterrupt(how);
        } else {
            done.add(String.valueOf(event.version()));
        }
        return Outcome.applied();
    }

    private static void awaitInterrupt(GivesUp how) {
        if (how == GivesUp.POLLS_THE_FLAG) {
            while (!Thread.currentThread().isInterrupted()) {
                LockSupport.park();
            }
        } else if (how == GivesUp.READS_A_CHANNEL) {
            try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                    SocketChannel channel = SocketChannel.open(silent.getLocalSocketAddress())) {
                channel.read(ByteBuffer.allocate(1));
            } catch (IOException closedByInterrupt) {
                // The call gives up.
            }
        } else {
            try {
                new CountDownLatch(1).await();
            } catch (InterruptedException interrupted) {
                if (how == GivesUp.RESTORES_THE_FLAG) {
                    Thread.currentThread().interrupt();
                }
            }
        }
    }

    private static void readUntilTheSocketTimesOut() {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                Socket socket = new Socket(silent.getInetAddress(), silent.getLocalPort())) {
            socket.setSoTimeout((int) TIMEOUT.multipliedBy(3).toMillis());
            assertThat(socket.getInputStream().read()).isNegative();
        } catch (SocketTimeoutException expected) {
            // The call continues.
        } catch (IOException failure) {
            throw new IllegalStateException(failure);
        }
    }

    private static Projection batches(Function<Event, Outcome> handler) {
        return new Projection() {
            @Override
            public Outcome apply(Event event) {
                return handler.apply(event);
            }

            @Override
            public List<Outcome> apply(List<Event> batch) {
                return batch.stream().map(handler).takeWhile(Objects::nonNull).toList();
            }
        };
    }

    private void deliver(UnaryOperator<ChildSpec<MemoryTransaction>> handler) {
        Fanout<MemoryTransaction> node = start(Settings.defaults().handlerTimeout(TIMEOUT), handler);
        append(node);
        await().atMost(Duration.ofSeconds(60)).until(() -> node.status().isDrained());
    }

    private Fanout<MemoryTransaction> start(Settings settings, UnaryOperator<ChildSpec<MemoryTransaction>> handler) {
        Fanout<MemoryTransaction> node =
                Fanout.builder(database.connect(SystemPlatform.create("interrupts"))).settings(settings).stream(
                                "assets", stream -> stream.entities("asset").partitions(1))
                        .child("handler", child -> handler.apply(child.of("assets")))
                        .build();
        nodes.add(node);
        node.start();
        return node;
    }

    private void append(Fanout<MemoryTransaction> node) {
        try (MemoryTransaction tx = database.begin()) {
            for (int i = 0; i < 3; i++) {
                node.append(tx, Append.to("asset", "a").event("changed", null));
            }
            tx.commit();
        }
    }
}
