// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Applied;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.net.URL;
import java.net.URLClassLoader;
import java.sql.Connection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Requests keep their user in an inheritable thread-local value, and cause new threads by waiting for their events. */
@FanoutTest
@Tag("long")
class InheritedValuesTest {

    private static final Set<String> PASSED_ON = ConcurrentHashMap.newKeySet();
    private static final ThreadLocal<String> USER = new InheritableThreadLocal<>() {
        @Override
        protected String childValue(String user) {
            PASSED_ON.add(user);
            return user;
        }
    };

    @Test
    void threads_inherit_from_the_caller_of_start_and_from_no_request(TestDatabase database) throws Exception {
        database.reset();
        Set<List<Object>> seen = ConcurrentHashMap.newKeySet();
        ClassLoader original = Thread.currentThread().getContextClassLoader();
        try (URLClassLoader loader = new URLClassLoader(new URL[0], original)) {
            Thread.currentThread().setContextClassLoader(loader);
            try (Fanout<Connection> fanout = Engines.on(
                            Storage.of(PostgresStore.connect(database.jdbcUrl(), database.user(), database.password())),
                            1)
                    .child(
                            Engines.CHILD,
                            c -> c.of(Engines.STREAM).concurrency(16).projection(event -> {
                                seen.add(List.of(
                                        String.valueOf(USER.get()),
                                        Thread.currentThread().getContextClassLoader()));
                                Thread.sleep(20); // simulated work
                                return Outcome.applied();
                            }))
                    .build()) {
                USER.set("system");
                fanout.start();
                USER.remove();
                Thread.currentThread().setContextClassLoader(original);

                CompletableFuture.runAsync(
                                () -> {
                                    USER.set("administrator");
                                    fanout.stop(Engines.PATIENCE);
                                    fanout.start();
                                },
                                Engines.ASIDE)
                        .join();

                IntStream.range(0, 24)
                        .mapToObj(n -> CompletableFuture.supplyAsync(() -> request(fanout, n), Engines.ASIDE))
                        .toList()
                        .forEach(result -> assertThat(result.join()).isEqualTo(Applied.APPLIED));
            }
            assertThat(seen).containsExactly(List.of("system", loader));
            assertThat(PASSED_ON).containsExactly("system");
        } finally {
            USER.remove();
            Thread.currentThread().setContextClassLoader(original);
        }
    }

    private static Applied request(Fanout<Connection> fanout, int n) {
        USER.set("user " + n);
        try {
            var appended = fanout.inTransaction(tx -> fanout.append(tx, Engines.renamed("asset-" + n)));
            return fanout.awaitApplied(Engines.CHILD, appended, Engines.PATIENCE);
        } catch (Exception e) {
            throw new IllegalStateException(e);
        } finally {
            USER.remove();
        }
    }
}
