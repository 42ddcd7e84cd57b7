// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.upgrade;

import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutScheduled;
import dev.fanout.spring.boot.upgrade.HotelApplication.Calls;
import java.time.Instant;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/**
 * The application on both sides of the upgrade from release 0.14.0. {@code .ci/upgrade-dumps/BakeryDumpGenerator.java}
 * runs it on the released jars, so it may use only their classes. It records its calls as {@link OrderApplication} does.
 */
public final class BakeryApplication {

    /** The id for which "ledger" and the consumer of "cakes" can fail. */
    public static final String BAD = HotelApplication.BAD;

    /** The queue of all schedules. */
    public static final String SCHEDULES = "fanout-schedules";

    /** A property that replaces the schedules' default, which is every 29 February. */
    public static final String EVERY_SECOND = "bakery.cron=* * * * * *";

    private static final String CRON = "${bakery.cron:0 0 0 29 2 *}";

    @FanoutEvent(type = "account.opened", entity = "account", id = "id", tenant = "shop")
    public record Opened(String shop, String id, int number) {}

    @FanoutEvent(type = "invoice.issued", entity = "invoice", id = "id", tenant = "shop")
    public record Invoiced(String shop, String id, int number) {}

    @FanoutEvent(type = "loaf.ordered", entity = "loaf", id = "id")
    public record LoafOrdered(String id, int number) {}

    @FanoutEvent(type = "cake.ordered", entity = "cake", id = "id")
    public record CakeOrdered(String id, int number) {}

    /** Takes two entity types, so a failing event holds its tenant. */
    static class Ledger {
        private final Calls calls;

        Ledger(Calls calls) {
            this.calls = calls;
        }

        @FanoutHandler("ledger")
        @Transactional
        void open(Opened account) {
            calls.recordOrFail("ledger", account.id(), account.number());
        }

        @FanoutHandler("ledger")
        @Transactional
        void book(Invoiced invoice) {
            calls.record("ledger", invoice.id(), invoice.number());
        }
    }

    record Jobs(Calls calls, Consumer<String> beforeJob) {

        @FanoutConsumer(value = "loaves", concurrency = "1")
        void bake(LoafOrdered loaf) {
            beforeJob.accept(loaf.id());
            calls.record("loaves", loaf.id(), loaf.number());
        }

        @FanoutConsumer(value = "cakes", noRetryOn = IllegalStateException.class)
        void decorate(CakeOrdered cake) {
            beforeJob.accept(cake.id());
            calls.recordOrFail("cakes", cake.id(), cake.number());
        }
    }

    /** Records each run with its due time as the id. */
    record Routines(Calls calls) {

        @FanoutScheduled(name = "stocktake", cron = CRON, zone = "UTC")
        void count(Instant dueAt) {
            if (calls.failing()) {
                throw new IllegalStateException("stocktake has failed");
            }
            calls.record("stocktake", dueAt.toString(), 1);
        }

        @FanoutScheduled(name = "newsletter", cron = CRON, zone = "UTC")
        void send(Instant dueAt) {
            calls.record("newsletter", dueAt.toString(), 1);
        }
    }

    private BakeryApplication() {}

    /** Declares no stream. Each job first passes its id to {@code beforeJob}. */
    public static ApplicationContextRunner runner(DataSource pool, boolean failing, Consumer<String> beforeJob) {
        Calls calls = new Calls(new JdbcTemplate(pool), failing);
        return OrderApplication.starter(pool)
                .withBean(Ledger.class, () -> new Ledger(calls))
                .withBean(Jobs.class, () -> new Jobs(calls, beforeJob))
                .withBean(Routines.class, () -> new Routines(calls));
    }
}
