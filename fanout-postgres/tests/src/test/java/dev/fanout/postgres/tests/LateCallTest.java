// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.URI;
import java.net.URLConnection;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A call that outlasts its timeout and never touches the interrupt is acknowledged once, on every Java version. */
@FanoutTest
@Tag("long")
class LateCallTest {

    private static final Duration LIMIT = Duration.ofSeconds(60);

    private final AtomicInteger calls = new AtomicInteger();
    private TestDatabase database;

    @BeforeEach
    void createTable(TestDatabase given) {
        database = given;
        database.reset();
        database.execute("create table effect (n int)");
    }

    @Test
    void http_calls_with_a_read_timeout_are_made_once() throws Exception {
        AtomicInteger mails = new AtomicInteger();
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            mails.incrementAndGet();
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        server.start();
        URI address = URI.create("http://127.0.0.1:" + server.getAddress().getPort());
        try {
            deliver(child -> child.projection(event -> {
                outlastTheTimeout();
                for (int i = 0; i < 6; i++) {
                    URLConnection request = address.toURL().openConnection(Proxy.NO_PROXY);
                    request.setReadTimeout((int) LIMIT.toMillis());
                    request.getInputStream().close();
                }
                return Outcome.applied();
            }));
        } finally {
            server.stop(0);
        }

        assertThat(mails).hasValue(6);
    }

    @Test
    void inserts_in_the_transaction_commit_once() throws Exception {
        deliver(child -> child.transactional((event, tx) -> {
            outlastTheTimeout();
            insert(tx, 6);
            return Outcome.applied();
        }));

        assertThat(calls).hasValue(1);
        assertThat(database.number("select count(*) from effect")).isEqualTo(6);
    }

    @Test
    void a_parallel_stream_runs_once() throws Exception {
        deliver(child -> child.projection(event -> {
            outlastTheTimeout();
            Thread caller = Thread.currentThread();
            CompletableFuture<Boolean> forked = new CompletableFuture<>();
            AtomicBoolean joining = new AtomicBoolean();
            IntStream.range(0, 2).parallel().forEach(half -> {
                if (caller.equals(Thread.currentThread())) {
                    joining.set(forked.join());
                } else {
                    forked.complete(true);
                    await().atMost(LIMIT).until(() -> joining.get() && !caller.isInterrupted());
                }
            });
            return Outcome.applied();
        }));

        assertThat(calls).hasValue(1);
    }

    @Test
    void half_of_a_transaction_is_rolled_back_if_the_handler_catches_the_interrupt() throws Exception {
        deliver(child -> child.transactional((event, tx) -> {
            insert(tx, 3);
            try {
                new CountDownLatch(calls.incrementAndGet() == 1 ? 1 : 0).await();
                insert(tx, 3);
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
            }
            return Outcome.applied();
        }));

        assertThat(database.number("select count(*) from effect")).isEqualTo(6);
    }

    /** Returns from the first call when it has been interrupted. Another thread reads the flag, which the call must not do. */
    private void outlastTheTimeout() {
        Thread caller = Thread.currentThread();
        AtomicBoolean isLate = new AtomicBoolean(calls.incrementAndGet() > 1);
        new Thread(() -> {
                    await().atMost(LIMIT).until(() -> isLate.get() || caller.isInterrupted());
                    isLate.set(true);
                })
                .start();
        while (!isLate.get()) {
            Thread.onSpinWait();
        }
    }

    private static void insert(Connection tx, int rows) throws SQLException {
        try (Statement sql = tx.createStatement()) {
            for (int i = 0; i < rows; i++) {
                sql.execute("insert into effect values (1)");
            }
        }
    }

    private void deliver(UnaryOperator<ChildSpec<Connection>> handler) throws Exception {
        try (Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(database.pool(4))).stream(
                        "orders", stream -> stream.entities("order"))
                .child("late", child -> handler.apply(child.of("orders").timeout(Duration.ofMillis(500))))
                .build()) {
            fanout.start();
            fanout.inTransaction(tx -> fanout.append(tx, Append.to("order", "1").event("placed", null)));
            Drained.await(fanout, LIMIT);
        }
    }
}
