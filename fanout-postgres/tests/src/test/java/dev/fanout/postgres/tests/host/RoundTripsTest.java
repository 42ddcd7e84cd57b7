// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.VersionConflictException;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.SkewedStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TcpProxy;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;

/** What {@code Fanout.append} sends through the application's connection, counted on the way to the server. */
@FanoutTest
@Tag("long")
class RoundTripsTest {

    private static final Duration LONG_AFTER = Duration.ofSeconds(11);

    /** What is there, the streams and the children: the application's transaction is asked, since it may have the only connection. */
    private static final int LOOK = 3;

    private final TcpProxy proxy;
    private final Connection tx;
    private final SkewedStore store;
    private final Fanout<Connection> fanout;

    RoundTripsTest(TestDatabase database) throws Exception {
        database.reset();
        proxy = TcpProxy.inFrontOf(database.jdbcUrl());
        tx = connect(proxy, database);
        store = new SkewedStore(Storage.of(PostgresStore.of(database.dataSource())), Duration.ZERO);
        fanout = Engines.on(Storage.of(store), 1).stream("audit", stream -> stream)
                .build();
    }

    @BeforeEach
    void begin() throws Exception {
        tx.setAutoCommit(false);
        // The proxy's URL differs from the engine's, so the first append also checks which database it leads to.
        assertRoundTrips(3, Engines.renamed("first"));
    }

    @AfterEach
    void close() throws Exception {
        fanout.close();
        tx.close();
        proxy.close();
    }

    @Test
    void an_append_is_one_round_trip_whatever_it_carries() throws Exception {
        Append renamed = Engines.renamed("a");
        assertRoundTrips(1, renamed);
        assertRoundTrips(1, renamed.event("asset.moved", 1).event("asset.sold", 2));
        assertRoundTrips(1, renamed.expecting(4).key("cmd-1").state("new"));
        assertRoundTrips(1, renamed.publish("assets", "audit"));
        assertRoundTrips(
                1,
                IntStream.range(100, 600)
                        .mapToObj(i -> Engines.renamed("batch-" + i))
                        .toArray(Append[]::new));
    }

    @Test
    void an_append_stays_one_round_trip_once_the_driver_has_prepared_it() throws Exception {
        for (int i = 0; i < 12; i++) {
            assertRoundTrips(1, Engines.renamed("prepared"));
        }
    }

    @Test
    void only_an_append_that_is_refused_takes_a_second_round_trip_to_say_why() throws Exception {
        Append first = Engines.renamed("expected").expecting(0);
        Append second = Engines.renamed("expected").expecting(1);
        assertRoundTrips(1, first);
        assertRoundTrips(1, second);
        for (Append stale : List.of(first, second)) {
            assertThat(roundTrips(() -> assertThatThrownBy(() -> fanout.append(tx, stale))
                            .isInstanceOf(VersionConflictException.class)))
                    .isEqualTo(2);
        }
    }

    @Test
    void a_process_that_only_appends_looks_at_the_streams_every_ten_seconds_if_it_names_them() throws Exception {
        Append named = Engines.renamed("a").publish("audit");
        assertRoundTrips(1, named);
        store.putForward(LONG_AFTER);

        assertRoundTrips(1, Engines.renamed("a"));
        assertRoundTrips(1 + LOOK, named);
        assertRoundTrips(1, named);
    }

    @Test
    void a_running_node_knows_the_streams_and_never_looks() throws Exception {
        fanout.start();
        Append named = Engines.renamed("a").publish("audit");
        assertRoundTrips(1, named);
        store.putForward(LONG_AFTER);

        assertRoundTrips(1, named);
    }

    private void assertRoundTrips(long expected, Append... batch) throws Exception {
        assertThat(roundTrips(() -> fanout.append(tx, List.of(batch)))).isEqualTo(expected);
        tx.commit();
    }

    private long roundTrips(Runnable work) {
        long before = proxy.roundTrips();
        work.run();
        return proxy.roundTrips() - before;
    }

    private static Connection connect(TcpProxy proxy, TestDatabase database) throws Exception {
        PGSimpleDataSource source = new PGSimpleDataSource();
        source.setUrl(proxy.jdbcUrl());
        source.setUser(database.user());
        source.setPassword(database.password());
        return source.getConnection();
    }
}
