// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.deliver;
import static dev.fanout.spring.boot.internal.handlers.Applications.runner;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonProperty;
import dev.fanout.Applied;
import dev.fanout.Upcaster;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;

@FanoutTest
class UpcasterBeansTest {

    record Placed(long total, String currency) {}

    @FanoutProjection(name = "view", stream = "orders")
    static class View {
        final List<Placed> seen = new CopyOnWriteArrayList<>();

        @OnEvent("order.placed")
        void placed(Placed placed) {
            seen.add(placed);
        }
    }

    static class UpcasterBeans {

        @Bean
        Upcaster renameCreated() {
            return Upcaster.rename("order.created", 1, "order.placed", 1);
        }

        @Bean
        Upcaster addCurrency() {
            return Upcaster.ofMap("order.placed", 1, payload -> payload.put("currency", "EUR"));
        }
    }

    @Test
    void a_typed_handler_receives_old_events_through_upcaster_beans(TestDatabase database) {
        runner(database.pool(6), View.class, UpcasterBeans.class).run(context -> {
            assertThat(deliver(context, "order.created", Map.of("total", 5))).containsEntry("view", Applied.APPLIED);
            assertThat(deliver(context, "order.placed", new Placed(6, "USD"))).containsEntry("view", Applied.APPLIED);

            assertThat(context.getBean(View.class).seen).containsExactly(new Placed(5, "EUR"), new Placed(6, "USD"));
        });
    }

    abstract static class Dated {
        public final LocalDate day = LocalDate.now(ZoneOffset.UTC);
    }

    static final class Billed extends Dated {
        public final long total;

        /** Has another name than its property, because Jackson 2 would otherwise set it. */
        private final long fifth;

        @JsonCreator
        Billed(@JsonProperty("total") long total) {
            this.total = total;
            this.fifth = total / 5;
        }

        public long getTax() {
            return fifth;
        }
    }

    @FanoutProjection(name = "bills", stream = "orders")
    static class Bills {
        final List<String> seen = new CopyOnWriteArrayList<>();

        @OnEvent("order.billed")
        void billed(Billed billed) {
            seen.add(billed.day + " " + billed.total + " " + billed.getTax());
        }
    }

    static class BillUpcasters {

        @Bean
        Upcaster renameSum() {
            return Upcaster.ofMap("bill.renamed", 1, bill -> bill.put("total", bill.remove("sum")))
                    .renameTo("order.billed", 1);
        }

        @Bean
        Upcaster toCents() {
            return Upcaster.ofMap("bill.converted", 1, bill -> bill.put("total", (Long) bill.get("total") * 100))
                    .renameTo("order.billed", 1);
        }
    }

    @Test
    void a_rename_keeps_stored_fields_and_a_changed_amount_recomputes_the_tax(TestDatabase database) {
        runner(database.pool(6), Bills.class, BillUpcasters.class).run(context -> {
            deliver(context, "bill.renamed", Map.of("day", "2020-01-01", "sum", 50, "tax", 7));
            deliver(context, "bill.converted", Map.of("day", "2020-01-01", "total", 50, "tax", 7));

            assertThat(context.getBean(Bills.class).seen).containsExactly("2020-01-01 50 7", "2020-01-01 5000 1000");
        });
    }
}
