// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.refusals;

import static dev.fanout.spring.boot.internal.handlers.Applications.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.example.eventclasses.inherited.InheritingEvents;
import com.example.eventclasses.inherited.InheritingEvents.AuditedRefund;
import com.example.eventclasses.inherited.InheritingEvents.CardPayment;
import com.example.eventclasses.inherited.InheritingEvents.Pallet;
import com.example.eventclasses.inherited.InheritingEvents.Parcel;
import com.example.eventclasses.inherited.InheritingEvents.Payment;
import com.example.eventclasses.inherited.InheritingEvents.Refund;
import com.example.eventclasses.inherited.InheritingEvents.Reviewed;
import com.example.eventclasses.misspelled.MisspelledEvents;
import com.example.eventclasses.published.PublishedEvents;
import com.example.eventclasses.read.ReadEvents;
import com.example.readsnotenant.ReaderWithoutTenant;
import com.example.sealedfield.SealedEvents;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import dev.fanout.Codec;
import dev.fanout.StartRefusedException;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.internal.handlers.Applications;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.LocalDate;
import java.time.YearMonth;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;
import tools.jackson.databind.json.JsonMapper;

/** The event classes that fail at the start or at their publication, and their nearest correct forms. */
@FanoutTest
@Tag("long")
class EventClassRefusalsTest {

    private static final List<Class<?>> RECEIVED = new CopyOnWriteArrayList<>();

    private final TestDatabase database;

    EventClassRefusalsTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void emptyDatabase() {
        database.reset();
        RECEIVED.clear();
    }

    @FanoutEvent(type = "order.moved", entity = "order", id = "id", tenant = "shopp ?: 'default'")
    record BadTenant(String id, String shop) {}

    static class TakesBadTenant {
        @FanoutHandler("moves")
        void on(BadTenant event) {}
    }

    @FanoutEvent(type = "order.moved", entity = "order", id = "#{id}")
    record BadSyntax(String id) {}

    static class TakesBadSyntax {
        @FanoutHandler("moves")
        void on(BadSyntax event) {}
    }

    @Test
    void a_property_that_a_concrete_class_lacks_is_refused_at_the_start() {
        assertRefused(runner(MisspelledEvents.class), "PlacedOnline", "id = \"orderId\"");
    }

    @Test
    void the_expressions_of_a_class_that_a_handler_takes_are_checked_too() {
        runner(TakesBadTenant.class)
                .run(context -> assertThatThrownBy(() -> publish(context, new BadTenant("1", "north")))
                        .hasMessageContainingAll("BadTenant", "no property shopp"));
        assertRefused(runner(TakesBadSyntax.class), "BadSyntax", "not a SpEL expression");
    }

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id, long cents) {}

    static class TakesAmounts {
        @FanoutHandler("amounts")
        void on(ReadEvents.Amount amount) {
            RECEIVED.add(amount.getClass());
        }
    }

    static class TakesPublished {
        @FanoutHandler("published")
        void on(PublishedEvents.Shipped shipped) {}
    }

    @Test
    void a_class_that_is_only_read_may_omit_its_id_and_fails_only_when_it_is_published() {
        runner(ReadEvents.class, TakesAmounts.class).run(context -> {
            publish(context, new Placed("1", 5));

            awaitReceived(ReadEvents.Amount.class);
            assertThatThrownBy(() -> publish(context, new ReadEvents.Amount(5))).hasMessageContaining("no property id");
        });
    }

    @Test
    void a_class_that_the_application_takes_and_also_creates_needs_its_id() {
        assertRefused(runner(PublishedEvents.class, TakesPublished.class), "Shipped", "no property oderId");
    }

    @FanoutEvent(type = "day.closed", entity = "order", id = "day", tenant = "month")
    record DayClosed(LocalDate day, YearMonth month) {}

    @FanoutEvent(type = "order.named", entity = "order", id = "@names.lower(name)", tenant = "@names.lower('NORTH')")
    record Named(String name) {}

    public static class Names {
        public String lower(String name) {
            return name.toLowerCase(Locale.ROOT);
        }
    }

    @Test
    void an_expression_may_yield_a_date_or_call_a_bean() {
        runner().withBean("names", Names.class).run(context -> {
            publish(context, new DayClosed(LocalDate.of(2026, 3, 1), YearMonth.of(2026, 3)), new Named("ADA"));

            assertThat(database.column("select tenant || ' ' || id from fanout.entity"))
                    .containsExactlyInAnyOrder("2026-03 2026-03-01", "north ada");
        });
    }

    @FanoutEvent(type = "order.cached", entity = "order", id = "#orderId")
    record Variable(String orderId) {}

    static class TakesVariable {
        @FanoutHandler("variables")
        void on(Variable event) {}
    }

    @FanoutEvent(
            type = "order.coded",
            entity = "order",
            id = "#root.code",
            tenant = "#this.shop ?: @shop.lower(code + '#x@y')")
    record Coded(String code, String shop) {}

    static class TakesCoded {
        @FanoutHandler("codes")
        void on(Coded event) {}
    }

    @Test
    void a_variable_or_a_missing_bean_is_refused_at_the_start() {
        assertRefused(runner(TakesVariable.class), "#orderId is not defined", "without #");
        assertRefused(runner(TakesCoded.class), "no bean 'shop'", "declare that bean");
    }

    @Test
    void root_this_and_a_declared_bean_pass_the_start() {
        runner(TakesCoded.class).withBean("shop", Names.class).run(context -> {
            publish(context, new Coded("7", "north"));

            assertThat(database.column("select tenant || ' ' || id from fanout.entity"))
                    .containsExactly("north 7");
        });
    }

    sealed interface Movement {}

    record Charge(int cents) implements Movement {}

    @FanoutEvent(type = "order.booked", entity = "order", id = "id")
    record Booked(String id, Movement movement) {}

    @Test
    void a_sealed_field_is_refused_with_one_reason_and_one_remedy() {
        runner().run(context -> assertThatThrownBy(() -> publish(context, new Booked("1", new Charge(500))))
                .hasMessageContaining(
                        "can't be stored as JSON: " + Booked.class.getName() + ".movement would lose its class")
                .hasMessageEndingWith("Put @JsonTypeInfo and @JsonSubTypes on that type, or declare a concrete class"));
    }

    static class TakesPayments {
        @FanoutHandler("payments")
        void on(Payment payment) {
            RECEIVED.add(payment.getClass());
        }
    }

    @FanoutProjection(name = "totals", stream = "orders")
    static class ProjectsPayments {
        @OnEvent
        void on(Payment payment) {}
    }

    @Test
    void a_subclass_that_would_lose_a_property_is_refused_at_the_start() {
        assertRefused(
                runner(InheritingEvents.class, TakesPayments.class),
                "CardPayment",
                "own @FanoutEvent",
                "@JsonTypeInfo");
    }

    @Test
    void such_a_subclass_is_also_refused_in_a_library_for_a_projection_and_with_jackson_2() {
        assertRefused(runner(ProjectsPayments.class), "'totals'", "CardPayment");
        Codec jackson2 = Codec.jackson2(new com.fasterxml.jackson.databind.ObjectMapper());
        assertRefused(runner(TakesPayments.class).withBean(Codec.class, () -> jackson2), "CardPayment");
    }

    static class TakesOthers {
        @FanoutHandler("others")
        void on(Refund refund) {
            RECEIVED.add(refund.getClass());
        }

        @FanoutHandler("others")
        void on(Parcel parcel) {
            RECEIVED.add(parcel.getClass());
        }
    }

    @Test
    void a_subclass_passes_without_further_properties_with_type_information_or_without_a_handler() {
        runner(InheritingEvents.class, TakesOthers.class).run(context -> {
            publish(context, new CardPayment(), new AuditedRefund(), new Refund() {}, new Pallet());

            awaitReceived(Refund.class, Refund.class, Pallet.class);
            assertThat(storedTypes()).contains("payment.made");
        });
    }

    @JsonTypeInfo(use = JsonTypeInfo.Id.CLASS)
    interface StoresClass {}

    @Test
    void the_type_information_may_come_from_a_mix_in() {
        Codec codec = Codec.jackson3(
                JsonMapper.builder().addMixIn(Payment.class, StoresClass.class).build());

        runner(TakesPayments.class).withBean(Codec.class, () -> codec).run(context -> {
            publish(context, new CardPayment());

            awaitReceived(CardPayment.class);
        });
    }

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, defaultImpl = Payment.class)
    interface StoresName {}

    @JsonSubTypes(@JsonSubTypes.Type(CardPayment.class))
    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, defaultImpl = Payment.class)
    interface ListsSubclass {}

    @Test
    void a_type_name_passes_only_if_it_selects_the_subclass() {
        Codec unlisted = Codec.jackson3(
                JsonMapper.builder().addMixIn(Payment.class, StoresName.class).build());
        Codec listed = Codec.jackson3(JsonMapper.builder()
                .addMixIn(Payment.class, ListsSubclass.class)
                .build());

        assertRefused(
                runner(TakesPayments.class).withBean(Codec.class, () -> unlisted), "CardPayment", "@JsonSubTypes");
        runner(TakesPayments.class).withBean(Codec.class, () -> listed).run(context -> {
            publish(context, new CardPayment());

            awaitReceived(CardPayment.class);
        });
    }

    static class Unannotated extends Refund {}

    @FanoutEvent(type = "refund.bartered", entity = "order", id = "id")
    static class Grandchild extends Unannotated {}

    @FanoutEvent(type = "order.rated", entity = "order", id = "id")
    record Rated(String id) implements Reviewed {}

    static class PartialRefund extends Refund {
        public int cents = 50;
    }

    static class TakesReviews {
        @FanoutHandler("reviews")
        void on(Reviewed reviewed) {}
    }

    @Test
    void a_subclass_outside_the_scanned_packages_is_refused_at_each_publication() {
        runner(InheritingEvents.class, TakesOthers.class, TakesReviews.class).run(context -> {
            for (Object event : List.of(new Grandchild(), new Grandchild(), new Rated("1"))) {
                assertThatThrownBy(() -> publish(context, new Refund(), event))
                        .isInstanceOf(InvalidDataAccessApiUsageException.class)
                        .hasMessageContainingAll(event.getClass().getName(), "@AutoConfigurationPackage");
            }
            assertThatThrownBy(() -> publish(context, new PartialRefund()))
                    .hasMessageContainingAll("PartialRefund", "@JsonTypeInfo");

            assertThat(storedTypes()).isEmpty();
        });
    }

    @FanoutEvent(type = "voucher.issued", entity = "voucher", id = "id")
    static class Voucher extends Refund {}

    @FanoutProjection(name = "barters", stream = "orders")
    static class NamesTheType {
        @OnEvent
        void on(Refund refund) {}

        @OnEvent("refund.bartered")
        void bartered(Refund refund) {}
    }

    @Test
    void such_a_subclass_passes_if_the_declared_stream_does_not_carry_it_or_a_method_names_its_type() {
        runner(TakesOthers.class)
                .withPropertyValues("fanout.streams.vouchers.entities=voucher")
                .run(context -> publish(context, new Voucher()));
        runner(NamesTheType.class).run(context -> publish(context, new Grandchild()));

        assertThat(storedTypes()).containsExactlyInAnyOrder("voucher.issued", "refund.bartered");
    }

    private ApplicationContextRunner runner(Class<?>... beans) {
        return Applications.runner(database.pool(8), beans);
    }

    private List<String> storedTypes() {
        return database.column("select type from fanout.event");
    }

    private static void assertRefused(ApplicationContextRunner runner, String... parts) {
        runner.run(context -> assertThat(context)
                .getFailure()
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll(parts));
    }

    private static void publish(ApplicationContext context, Object... events) {
        new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
                .executeWithoutResult(_ -> List.of(events).forEach(context::publishEvent));
    }

    private static void awaitReceived(Class<?>... expected) {
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(RECEIVED).containsExactly(expected));
    }

    @Test
    void a_readers_class_may_omit_its_tenant_although_the_application_constructs_it() {
        runner(ReaderWithoutTenant.class).run(context -> {
            assertThat(context).hasNotFailed();
            assertThatThrownBy(() -> publish(context, ReaderWithoutTenant.sample()))
                    .hasMessageContaining("no property shop");
        });
    }

    @Test
    void an_optional_sealed_field_of_a_scanned_class_is_refused_at_the_start() {
        assertRefused(runner(SealedEvents.class), "Placed.discount would lose its class", "@JsonTypeInfo");
    }
}
