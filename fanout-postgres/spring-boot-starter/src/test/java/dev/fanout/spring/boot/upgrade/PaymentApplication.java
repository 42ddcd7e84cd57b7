// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.upgrade;

import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import java.util.concurrent.CountDownLatch;
import javax.sql.DataSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/**
 * The application on both sides of the upgrade from release 0.7.0. {@code .ci/upgrade-dumps/PaymentDumpGenerator.java}
 * runs it on the released jars, so it may use only the released API. It records its calls as {@link OrderApplication} does.
 */
public final class PaymentApplication {

    @FanoutEvent(type = "account.paid", entity = "account", id = "id")
    public record Paid(String id, int number) {}

    /** Has no id, so each event is an entity of its own. */
    @FanoutEvent(type = "receipt.requested")
    public record ReceiptRequested(String name) {}

    @FanoutEvent(type = "report.requested", entity = "report", id = "id")
    public record ReportRequested(String id, int number) {}

    static class Handlers {
        private final JdbcTemplate jdbc;
        private final boolean hanging;

        Handlers(JdbcTemplate jdbc, boolean hanging) {
            this.jdbc = jdbc;
            this.hanging = hanging;
        }

        @FanoutHandler(value = "book", concurrency = "3")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        void book(Paid payment) throws InterruptedException {
            record("book", payment.id(), payment.number());
        }

        @FanoutHandler(value = "print", concurrency = "3")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        void print(ReceiptRequested receipt) throws InterruptedException {
            record("print", receipt.name(), 1);
        }

        @FanoutHandler("export")
        @Transactional
        void export(ReportRequested report) throws InterruptedException {
            record("export", report.id(), report.number());
        }

        private void record(String handler, String id, int number) throws InterruptedException {
            jdbc.update("insert into public.delivery (handler, id, number) values (?, ?, ?)", handler, id, number);
            if (hanging && id.equals("stuck")) {
                System.out.println(handler + " hangs");
                new CountDownLatch(1).await();
            }
        }
    }

    private PaymentApplication() {}

    /** If {@code hanging} is set, a call for "stuck" writes its row, prints "HANDLER hangs" and never returns. */
    public static ApplicationContextRunner runner(DataSource pool, boolean hanging) {
        return OrderApplication.starter(pool)
                .withBean(Handlers.class, () -> new Handlers(new JdbcTemplate(pool), hanging));
    }
}
