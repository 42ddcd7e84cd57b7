// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds;
import dev.fanout.benchmarks.Ways.Address;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.springframework.boot.Banner;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** A Spring Boot application whose only handler names its table, and upserts one row per event. */
final class TablesApplication implements AutoCloseable {

    private static final String HANDLER = "purchases";
    private static final String TYPE = "purchase.saved";
    private static final int APPENDS_PER_TRANSACTION = 1_000;
    private static final Duration PATIENCE = Duration.ofHours(1);

    @FanoutEvent(type = TYPE, entity = "purchase", id = "id")
    record Saved(long id, long customer, long cents, String note) {}

    /** The handlers' work, and the times of their calls by {@link System#nanoTime()}. */
    static final class Model {
        private static final String UPSERT = Sql.named("tables-upsert");

        private final JdbcTemplate jdbc;
        private final AtomicLong firstReplay = new AtomicLong();
        private final AtomicLong lastReplay = new AtomicLong();
        private final AtomicLong newestLive = new AtomicLong();

        Model(JdbcTemplate jdbc) {
            this.jdbc = jdbc;
        }

        void write(Saved saved, Event event) {
            jdbc.update(UPSERT, saved.id(), saved.customer(), saved.cents(), saved.note());
            if (saved.id() < 0) {
                newestLive.accumulateAndGet(saved.cents(), Math::max);
            } else if (event.replayed()) {
                long now = System.nanoTime();
                firstReplay.compareAndSet(0, now);
                lastReplay.set(now);
            }
        }
    }

    /** With the defaults, many events share a transaction. */
    static class Shared {
        private final Model model;

        Shared(Model model) {
            this.model = model;
        }

        @FanoutHandler(value = HANDLER, tables = "purchase")
        @Transactional
        void on(Saved saved, Event event) {
            model.write(saved, event);
        }
    }

    /** The worst case for a fill, which directs and checks each transaction. */
    static class PerEvent {
        private final Model model;

        PerEvent(Model model) {
            this.model = model;
        }

        @FanoutHandler(value = HANDLER, tables = "purchase")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        void on(Saved saved, Event event) {
            model.write(saved, event);
        }
    }

    private final HikariDataSource pool;
    private final Model model;
    private final ConfigurableApplicationContext context;
    private final int rows;
    private long liveEvents;

    /** Starts the application on a database that has the table, and waits until the handler has written that many rows. */
    TablesApplication(Address address, Class<?> handler, int rows) {
        this.rows = rows;
        this.pool = Connections.pool(address);
        this.model = new Model(new JdbcTemplate(pool));
        this.context = new SpringApplicationBuilder(AnnotationContender.Application.class)
                .bannerMode(Banner.Mode.OFF)
                .registerShutdownHook(false)
                .properties("spring.flyway.enabled=false")
                .initializers((GenericApplicationContext beans) -> {
                    beans.registerBean(HikariDataSource.class, () -> pool);
                    beans.registerBean(handler, model);
                })
                .run();
        for (long from = 0; from < rows; from += APPENDS_PER_TRANSACTION) {
            append(LongStream.range(from, Math.min(rows, from + APPENDS_PER_TRANSACTION))
                    .mapToObj(id -> new Saved(id, id * 7_919 % 10_000, id * 104_729 % 100_000, "purchase " + id))
                    .toList());
        }
        Bench.await("the first rows", this::countRows, rows);
    }

    private void append(List<Saved> events) {
        List<Append> appends = events.stream()
                .map(saved -> Append.to("purchase", Long.toString(saved.id())).event(TYPE, saved))
                .toList();
        context.getBean(TransactionTemplate.class)
                .executeWithoutResult(
                        status -> context.getBean(EventAppender.class).append(appends));
    }

    /** Pauses first, because a count of a large table would otherwise take a processor from the handler. */
    private long countRows() {
        Bench.pause(Duration.ofMillis(rows / 1_000));
        return model.jdbc.queryForList(Sql.named("tables-count"), Long.class).get(0);
    }

    /** Appends an event, and returns the milliseconds until the handler has written its row. Used by one thread at a time. */
    double deliverOne() {
        long number = ++liveEvents;
        append(List.of(new Saved(-1, 0, number, "live")));
        long begun = System.nanoTime();
        while (model.newestLive.get() < number) {
            if (System.nanoTime() - begun > PATIENCE.toNanos()) {
                throw new IllegalStateException("a new event was not delivered within " + PATIENCE);
            }
            Bench.pause(Duration.ofMillis(5));
        }
        return (System.nanoTime() - begun) / 1e6;
    }

    /** Rebuilds the handler, and returns the events per second between its first replay and its last. */
    double rebuild(Rebuild.Form form) {
        Rebuilds<?> rebuilds = context.getBean(Fanout.class).rebuilds();
        model.firstReplay.set(0);
        if (form == Rebuild.Form.IN_PLACE) {
            rebuilds.start(HANDLER, Rebuilds.Option.IN_PLACE);
        } else {
            rebuilds.start(HANDLER);
        }
        Rebuild end = rebuilds.await(HANDLER, PATIENCE, progress -> {}).orElseThrow();
        if (end.state() != Rebuild.State.DONE || end.form() != form || countRows() != rows) {
            throw new IllegalStateException("not rebuilt: " + end + ", with " + countRows() + " of " + rows + " rows");
        }
        return rows * 1e9 / Math.max(1, model.lastReplay.get() - model.firstReplay.get());
    }

    @Override
    public void close() {
        context.close();
        pool.close();
    }
}
