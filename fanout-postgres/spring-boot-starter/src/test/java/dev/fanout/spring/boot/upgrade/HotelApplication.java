// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.upgrade;

import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.OnEvent;
import javax.sql.DataSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/**
 * The application on both sides of the upgrade from release 0.12.0. {@code .ci/upgrade-dumps/HotelDumpGenerator.java}
 * runs it on the released jars, so it may use only the released API. It records its calls as {@link OrderApplication} does.
 */
public final class HotelApplication {

    /** The id for which "folio", "deposit" and "invoices" can fail. */
    public static final String BAD = "bad";

    /** The application's versions, in the order of their deploys. They differ in the handler that takes {@link Cancelled}. */
    public enum Version {
        MAILS_CANCELLATIONS,
        REFUNDS_CANCELLATIONS,
        IGNORES_CANCELLATIONS
    }

    @FanoutEvent(type = "booking.made", entity = "booking", id = "id")
    public record Booked(String id, int number) {}

    @FanoutEvent(type = "booking.cancelled", entity = "booking", id = "id")
    public record Cancelled(String id, int number) {}

    @FanoutEvent(type = "guest.registered", entity = "guest", id = "id")
    public record Registered(String id, int number) {}

    @FanoutEvent(type = "charge.posted", entity = "charge", id = "id")
    public record Charged(String id, int number) {}

    @FanoutEvent(type = "deposit.requested", entity = "deposit", id = "id")
    public record DepositRequested(String id, int number) {}

    @FanoutEvent(type = "stay.ended", entity = "stay", id = "id")
    public record StayEnded(String id, int number) {}

    @FanoutEvent(type = "review.written", entity = "review", id = "id")
    public record Reviewed(String id, int number) {}

    @FanoutEvent(type = "click.counted", entity = "click", id = "id")
    public record Clicked(String id, int number) {}

    /** Has no id, so each event is an entity of its own. */
    @FanoutEvent(type = "wakeup.requested")
    public record WakeUpRequested(String room) {}

    record Calls(JdbcTemplate jdbc, boolean failing) {

        void record(String handler, String id, int number) {
            jdbc.update("insert into public.delivery (handler, id, number) values (?, ?, ?)", handler, id, number);
        }

        void recordOrFail(String handler, String id, int number) {
            if (failing && id.equals(BAD)) {
                throw new IllegalStateException(handler + " has failed");
            }
            record(handler, id, number);
        }
    }

    static class Handlers {
        private final Calls calls;

        Handlers(Calls calls) {
            this.calls = calls;
        }

        /** Is transactional and takes two entity types, so fanout infers a join. */
        @FanoutHandler("folio")
        @Transactional
        void open(Registered guest) {
            calls.recordOrFail("folio", guest.id(), guest.number());
        }

        @FanoutHandler("folio")
        @Transactional
        void post(Charged charge) {
            calls.record("folio", charge.id(), charge.number());
        }

        /** Also records each failed call, as the handler "declined". */
        @FanoutHandler(value = "deposit", maxAttempts = "2", retrySchedule = "100ms")
        void take(DepositRequested deposit) {
            if (calls.failing() && deposit.id().equals(BAD)) {
                calls.record("declined", deposit.id(), deposit.number());
            }
            calls.recordOrFail("deposit", deposit.id(), deposit.number());
        }

        @FanoutHandler("thank")
        void thank(Reviewed review) {
            calls.record("thank", review.id(), review.number());
        }

        @FanoutHandler("count")
        void count(Clicked click) {
            calls.record("count", click.id(), click.number());
        }

        @FanoutHandler("wake")
        void wake(WakeUpRequested request) {
            calls.record("wake", request.room(), 1);
        }
    }

    static class Bookings {
        final Calls calls;

        Bookings(Calls calls) {
            this.calls = calls;
        }

        @FanoutHandler("mail")
        void mail(Booked booking) {
            calls.record("mail", booking.id(), booking.number());
        }

        @FanoutHandler("pay")
        void pay(Booked booking) {
            calls.record("pay", booking.id(), booking.number());
        }
    }

    static class MailingBookings extends Bookings {

        MailingBookings(Calls calls) {
            super(calls);
        }

        @FanoutHandler("mail")
        void mailCancellation(Cancelled booking) {
            calls.record("mail", booking.id(), booking.number());
        }
    }

    static class RefundingBookings extends Bookings {

        RefundingBookings(Calls calls) {
            super(calls);
        }

        @FanoutHandler("pay")
        void refund(Cancelled booking) {
            calls.record("pay", booking.id(), booking.number());
        }
    }

    @FanoutConsumer(queue = "invoices", stream = "stays")
    static class Invoices {
        private final Calls calls;

        Invoices(Calls calls) {
            this.calls = calls;
        }

        @OnEvent("stay.ended")
        void render(StayEnded stay) {
            calls.recordOrFail("invoices", stay.id(), stay.number());
        }
    }

    private HotelApplication() {}

    /** Declares the stream "stays", and a window for the default stream "click". The starter declares all other streams. */
    public static ApplicationContextRunner runner(DataSource pool, Version version, boolean failing) {
        Calls calls = new Calls(new JdbcTemplate(pool), failing);
        ApplicationContextRunner runner = OrderApplication.starter(pool)
                .withPropertyValues("fanout.streams.stays.entities=stay", "fanout.streams.click.history=7d")
                .withBean(Handlers.class, () -> new Handlers(calls))
                .withBean(Invoices.class, () -> new Invoices(calls));
        return switch (version) {
            case MAILS_CANCELLATIONS -> runner.withBean(MailingBookings.class, () -> new MailingBookings(calls));
            case REFUNDS_CANCELLATIONS -> runner.withBean(RefundingBookings.class, () -> new RefundingBookings(calls));
            case IGNORES_CANCELLATIONS -> runner.withBean(Bookings.class, () -> new Bookings(calls));
        };
    }
}
