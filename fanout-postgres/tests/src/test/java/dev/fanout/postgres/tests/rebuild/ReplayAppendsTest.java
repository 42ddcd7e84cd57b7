// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.rebuild;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Inspectable;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds.Option;
import dev.fanout.Status;
import dev.fanout.TransactionalProjection;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.Warnings;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Rebuilds a projection that appends an invoice for each order. A mailer receives the invoices. */
@FanoutTest
@Tag("long")
class ReplayAppendsTest {

    private static final String KIND = "replay_appended";
    private static final int ORDERS = 20;

    private final TestDatabase database;
    private final HikariDataSource pool;
    private final AtomicInteger mails = new AtomicInteger();
    private final Warnings warnings = new Warnings();
    private Fanout<Connection> fanout;
    private volatile BiConsumer<Event, Connection> billing = (order, tx) -> fanout.append(tx, invoice(order));

    ReplayAppendsTest(TestDatabase database) {
        database.reset();
        this.database = database;
        // LISTEN takes a connection, so a handler's transaction cannot get a second.
        this.pool = database.pool(2);
    }

    @AfterEach
    void close() {
        try (warnings;
                pool) {
            fanout.close();
        }
    }

    @Test
    void the_first_append_is_reported_until_it_is_resolved() throws Exception {
        start(true);
        assertReported(rebuild());

        billing = (order, tx) -> {
            if (!order.replayed()) {
                fanout.append(tx, invoice(order));
            }
        };
        assertReported(rebuild());
        fanout.resolve(KIND, "billing");
        assertThat(reports(rebuild())).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"BESIDE", "DRILL"})
    void a_new_generation_of_an_external_store_is_reported_under_the_childs_name(Option form) throws Exception {
        start(false);
        assertReported(rebuild(form));
    }

    @Test
    void a_list_is_reported_for_the_append_that_it_writes() throws Exception {
        billing = (order, tx) -> fanout.append(
                tx,
                List.of(
                        Append.to("invoice", "book")
                                .eventJson("book.opened", "{}")
                                .key("once"),
                        invoice(order)));
        start(true);
        assertReported(rebuild());
    }

    @Test
    void a_repeated_key_is_silent() throws Exception {
        billing = (order, tx) -> fanout.append(tx, invoice(order).key(order.id().toString()));
        start(true);
        assertSilent(rebuild(), ORDERS);
    }

    @Test
    void an_event_for_the_history_alone_is_silent() throws Exception {
        billing = (order, tx) ->
                fanout.append(tx, order.replayed() ? invoice(order).historyOnly() : invoice(order));
        start(true);
        assertSilent(rebuild(), ORDERS);
    }

    @Test
    void requested_side_effects_are_silent() throws Exception {
        start(true);
        assertSilent(rebuild(Option.SIDE_EFFECTS), 2 * ORDERS);
    }

    @Test
    void an_append_that_is_rolled_back_is_silent() throws Exception {
        start(true);
        AtomicBoolean failed = new AtomicBoolean();
        billing = (order, tx) -> {
            if (!failed.getAndSet(true)) {
                fanout.append(tx, invoice(order));
                throw new IllegalStateException("a planned failure");
            }
        };
        assertSilent(rebuild(), ORDERS);
    }

    @Test
    void a_report_that_fails_is_repeated_and_fails_no_call() throws Exception {
        start(false);
        database.execute("""
                create sequence public.report_attempt;
                alter table fanout.problem add constraint fails_once
                  check (kind <> 'replay_appended' or nextval('public.report_attempt') > 1)""");
        try {
            assertReported(rebuild());
        } finally {
            database.execute("drop sequence public.report_attempt cascade");
        }
    }

    private static Append invoice(Event order) {
        return Append.to("invoice", order.entity().id()).eventJson("invoice.issued", "{}");
    }

    private void start(boolean transactional) throws Exception {
        Projection mailer = event -> {
            if (event.type().equals("invoice.issued") && !event.replayed()) {
                mails.incrementAndGet();
            }
            return Outcome.applied();
        };
        fanout = Fanout.builder(PostgresStore.of(pool))
                .settings(Engines.BRISK.leaseLength(Duration.ofSeconds(20)))
                .stream("orders", s -> s.entities("order"))
                .stream("invoices", s -> s.entities("invoice"))
                .child(
                        "billing",
                        c -> transactional
                                ? c.of("orders").transactional(new TransactionalBilling())
                                : c.of("orders").projection(new ExternalBilling()))
                .child("mailer", c -> c.of("invoices").projection(mailer))
                .build();
        fanout.start();
        List<Append> orders = IntStream.range(0, ORDERS)
                .mapToObj(id -> Append.to("order", "o" + id).eventJson("order.placed", "{}"))
                .toList();
        fanout.inTransaction(tx -> fanout.append(tx, orders));
        assertSilent(Drained.await(fanout, Engines.PATIENCE), ORDERS);
    }

    private Status rebuild(Option... options) {
        fanout.rebuilds().start("billing", options);
        assertThat(fanout.rebuilds().await("billing", Engines.PATIENCE, progress -> {}))
                .map(Rebuild::state)
                .contains(Rebuild.State.DONE);
        return Drained.await(fanout, Engines.PATIENCE);
    }

    private void assertReported(Status status) {
        assertThat(mails).hasValue(2 * ORDERS);
        assertThat(status.isHealthy()).isTrue();
        assertThat(warnings.lines())
                .filteredOn(line -> line.contains("child=billing the child appended"))
                .hasSize(1);
        assertThat(reports(status)).singleElement().satisfies(problem -> {
            assertThat(problem.subject()).isEqualTo("billing");
            assertThat(problem.cause()).contains("invoice.issued");
            assertThat(problem.remedy()).contains("replayed()", "key", "fanout resolve replay_appended billing");
        });
    }

    private void assertSilent(Status status, int expectedMails) {
        assertThat(mails).hasValue(expectedMails);
        assertThat(reports(status)).isEmpty();
        assertThat(warnings.lines()).noneMatch(line -> line.contains(KIND));
    }

    private static List<Status.Problem> reports(Status status) {
        return status.problems().stream()
                .filter(problem -> problem.kind().equals(KIND))
                .toList();
    }

    private final class TransactionalBilling implements TransactionalProjection<Connection> {
        @Override
        public Outcome apply(Event order, Connection tx) {
            billing.accept(order, tx);
            return Outcome.applied();
        }

        @Override
        public void reset(Connection tx) {}
    }

    private final class ExternalBilling implements Projection, Inspectable<Projection> {
        @Override
        public Outcome apply(Event order) throws Exception {
            fanout.inTransaction(tx -> fanout.append(tx, invoice(order)));
            return Outcome.applied();
        }

        @Override
        public void reset() {}

        @Override
        public Projection open(int generation) {
            return new ExternalBilling();
        }

        @Override
        public Optional<?> read(int generation, EntityRef entity) {
            return Optional.of(entity.id());
        }
    }
}
