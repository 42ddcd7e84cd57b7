// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.upgrade;

import dev.fanout.Event;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.internal.ownership.ManagedStore;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.upgrade.HotelApplication.Calls;
import java.util.Optional;
import javax.sql.DataSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/**
 * The application on both sides of the upgrade from release 0.13.0. {@code .ci/upgrade-dumps/CinemaDumpGenerator.java}
 * runs it on the released jars, so it may use only their classes. It records its calls as {@link OrderApplication} does.
 */
public final class CinemaApplication {

    /** The id for which the replay of "revenue" and the consumer of "posters" can fail. */
    public static final String BAD = HotelApplication.BAD;

    /** The application's versions, in the order of their first deploys. */
    public enum Version {
        FIRST,
        /** Adds a method for refunds to "pay". It is rolled back. */
        PAYS_REFUNDS,
        /** Lacks that method, adds an entity type to "mail", and doubles the price in "revenue". */
        MAILS_PREMIERES,
        /** Is the previous version with the method for refunds. */
        FIXED
    }

    @FanoutEvent(type = "ticket.sold", entity = "ticket", id = "id")
    public record Sold(String id, int number) {}

    @FanoutEvent(type = "ticket.refunded", entity = "ticket", id = "id")
    public record Refunded(String id, int number) {}

    @FanoutEvent(type = "snack.sold", entity = "snack", id = "id")
    public record SnackSold(String id) {}

    @FanoutEvent(type = "film.premiered", entity = "film", id = "id")
    public record Premiered(String id, int number) {}

    @FanoutEvent(type = "poster.ordered", entity = "poster", id = "id")
    public record PosterOrdered(String id, int number) {}

    @FanoutEvent(type = "member.joined", entity = "member", id = "id")
    public record Joined(String id, String address) {}

    @FanoutEvent(type = "member.left", entity = "member", id = "id", deleted = true)
    public record Left(String id) {}

    static class Revenue {
        private final Calls calls;
        private final int cents;

        Revenue(Calls calls, int cents) {
            this.calls = calls;
            this.cents = cents;
        }

        /** Is not idempotent, so a repeated event shows in its row. */
        @FanoutHandler(value = "revenue", tables = "revenue")
        @Transactional
        void add(SnackSold snack, Event event) {
            if (calls.failing() && event.replayed() && snack.id().equals(BAD)) {
                throw new OutageException("the price list does not answer", null);
            }
            calls.jdbc()
                    .update(
                            "insert into revenue values (?, ?)"
                                    + " on conflict (id) do update set cents = revenue.cents + excluded.cents",
                            snack.id(),
                            cents);
        }
    }

    static class Mail {
        final Calls calls;

        Mail(Calls calls) {
            this.calls = calls;
        }

        @FanoutHandler("mail")
        void confirm(Sold ticket) {
            calls.record("mail", ticket.id(), ticket.number());
        }
    }

    static class PremiereMail extends Mail {

        PremiereMail(Calls calls) {
            super(calls);
        }

        @FanoutHandler("mail")
        void announce(Premiered film) {
            calls.record("mail", film.id(), film.number());
        }
    }

    static class Payments {
        final Calls calls;

        Payments(Calls calls) {
            this.calls = calls;
        }

        @FanoutHandler("pay")
        void charge(Sold ticket) {
            calls.record("pay", ticket.id(), ticket.number());
        }
    }

    static class RefundingPayments extends Payments {

        RefundingPayments(Calls calls) {
            super(calls);
        }

        @FanoutHandler("pay")
        void refund(Refunded ticket) {
            calls.record("pay", ticket.id(), ticket.number());
        }
    }

    static class Members {
        private final JdbcTemplate jdbc;

        Members(JdbcTemplate jdbc) {
            this.jdbc = jdbc;
        }

        @FanoutHandler("members")
        @Transactional
        void add(Joined member) {
            jdbc.update("insert into member values (?, ?)", member.id(), member.address());
        }

        @FanoutHandler("members")
        @Transactional
        void remove(Left member) {
            jdbc.update("delete from member where id = ?", member.id());
        }
    }

    @FanoutConsumer(queue = "posters", stream = "poster")
    static class Posters {
        private final Calls calls;

        Posters(Calls calls) {
            this.calls = calls;
        }

        @OnEvent
        void print(PosterOrdered poster) {
            calls.recordOrFail("posters", poster.id(), poster.number());
        }
    }

    /** Stands for an external store. Its marker is the table {@code search_marker}, so that the dump contains it. */
    static final class Search extends ManagedStore implements Projection {
        private final Calls calls;

        Search(Calls calls) {
            super("the search index", false);
            this.calls = calls;
        }

        @Override
        public Outcome apply(Event event) {
            ownership().guard();
            calls.record("search", event.entity().id(), (int) event.version());
            return Outcome.applied();
        }

        @Override
        public Optional<String> storeId() {
            return Optional.of("search");
        }

        @Override
        protected Marker readMarker(String database) {
            String owners = calls.jdbc().queryForObject("select owners from search_marker", String.class);
            return new Marker(owners, owners.isEmpty() ? Use.NONE : Use.OTHER);
        }

        @Override
        protected boolean writeMarker(Marker read, String owners, boolean replacesAll) {
            return calls.jdbc().update("update search_marker set owners = ? where owners = ?", owners, read.owners())
                    == 1;
        }

        @Override
        protected boolean hasId(String storeId) {
            return storeId.equals("search");
        }

        @Override
        protected boolean isTest() {
            return false;
        }
    }

    private CinemaApplication() {}

    /** Declares the streams "poster" and "film". The starter declares all other streams. */
    public static ApplicationContextRunner runner(DataSource pool, Version version, boolean failing) {
        Calls calls = new Calls(new JdbcTemplate(pool), failing);
        boolean paysRefunds = version == Version.PAYS_REFUNDS || version == Version.FIXED;
        boolean mailsPremieres = version == Version.MAILS_PREMIERES || version == Version.FIXED;
        Search search = new Search(calls);
        search.registerFor(search);
        ApplicationContextRunner runner = OrderApplication.starter(pool)
                .withPropertyValues("fanout.streams.poster.entities=poster", "fanout.streams.film.entities=film")
                .withBean(Revenue.class, () -> new Revenue(calls, mailsPremieres ? 200 : 100))
                .withBean(Members.class, () -> new Members(calls.jdbc()))
                .withBean(Posters.class, () -> new Posters(calls))
                .withBean(
                        FanoutCustomizer.class,
                        () -> builder -> builder.child(
                                "search", child -> child.of("film").projection(search)));
        runner = paysRefunds
                ? runner.withBean(RefundingPayments.class, () -> new RefundingPayments(calls))
                : runner.withBean(Payments.class, () -> new Payments(calls));
        return mailsPremieres
                ? runner.withBean(PremiereMail.class, () -> new PremiereMail(calls))
                : runner.withBean(Mail.class, () -> new Mail(calls));
    }
}
