// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Services.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Status.Problem;
import dev.fanout.Status.Severity;
import dev.fanout.spring.boot.internal.handlers.Services.Audit;
import dev.fanout.spring.boot.internal.handlers.Services.Confirm;
import dev.fanout.spring.boot.internal.handlers.Services.Invoice;
import dev.fanout.spring.boot.internal.handlers.Services.InvoiceMail;
import dev.fanout.spring.boot.internal.handlers.Services.Order;
import dev.fanout.spring.boot.internal.handlers.Services.OrderMail;
import dev.fanout.spring.boot.internal.handlers.Services.OtherOrderMail;
import dev.fanout.spring.boot.internal.handlers.Services.Service;
import dev.fanout.spring.boot.internal.handlers.Services.WiderMail;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Runs handlers beside older releases and other services. */
@FanoutTest
@Tag("long")
class DeclaredHandlerTest {

    private final TestDatabase database;
    private final Services services;

    DeclaredHandlerTest(TestDatabase database) {
        this.database = database;
        services = new Services(database);
    }

    @AfterEach
    void stopServices() {
        services.close();
    }

    private static List<Order> orders() {
        return IntStream.range(0, 20).mapToObj(id -> new Order("" + id)).toList();
    }

    private static void awaitProblems(Service service, String... kinds) {
        eventually()
                .untilAsserted(() ->
                        assertThat(service.problems()).extracting(Problem::kind).containsExactly(kinds));
    }

    @Test
    void a_new_handler_of_two_entity_types_receives_what_an_older_process_publishes() {
        Service old = services.start("shop", List.of(Confirm.class), "fanout.append-only=true");
        Service next = services.start("shop", List.of(Confirm.class, Audit.class));

        old.publish(orders());

        eventually().untilAsserted(() -> assertThat(next.received(Audit.class)).containsAll(orders()));
        awaitProblems(next);
    }

    @Test
    void events_of_a_publisher_with_fixed_routes_are_reported_until_they_are_resolved() throws Exception {
        Service next = services.start("shop", List.of(Audit.class));
        Service fixed =
                services.start("old", List.of(), "fanout.streams.orders.entities=order", "fanout.append-only=true");

        Applications.append(fixed.context(), Append.to("order", "1").event("order.changed", new Order("1")));
        services.stop(fixed);

        awaitProblems(next, "events_not_routed");
        assertThat(next.problems().get(0).cause()).containsPattern("since 2\\d{3}-");
        assertThat(next.problems().get(0).remedy()).contains("every other handler then gets them twice");
        next.fanout().resolve("events_not_routed", "audit");
        awaitProblems(next);
    }

    @ParameterizedTest
    @CsvSource({"shop, billing, false", "shop, billing, true", "'', '', true", "app, app, false"})
    void two_services_with_one_handler_name_both_show_an_error(String one, String other, boolean sameEvents) {
        Service first = services.start(one, List.of(OrderMail.class));
        Service second = services.startAgain(other, sameEvents ? OtherOrderMail.class : InvoiceMail.class);

        awaitProblems(first, "name_conflict");
        awaitProblems(second, "name_conflict");
        assertThat(first.problems().get(0).severity()).isEqualTo(Severity.ERROR);

        services.stop(second);
        awaitProblems(first);
        first.publish(orders());
        eventually()
                .untilAsserted(() -> assertThat(first.received(OrderMail.class)).containsAll(orders()));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_wider_handler_or_a_renamed_application_is_no_conflict(boolean renamed) {
        services.start("shop", List.of(OrderMail.class));
        Service next = services.start(
                renamed ? "store" : "shop", List.of(renamed ? OrderMail.class : WiderMail.class, Confirm.class));

        next.publish(orders());

        eventually()
                .untilAsserted(() -> assertThat(next.received(Confirm.class)).containsAll(orders()));
        assertThat(next.problems()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "shop"})
    void an_application_without_a_name_can_add_a_class_to_a_handler_and_take_a_name(String name) {
        Service old = services.start("", List.of(Mails.Orders.class));
        Service next = services.start(name, List.of(Mails.Orders.class, Mails.Customers.class));

        OrdinaryChanges.awaitSurveys(database);

        assertThat(old.problems()).isEmpty();
        assertThat(next.problems()).isEmpty();
    }

    @Test
    void two_services_without_names_conflict_if_each_adds_a_class_to_a_shared_one() {
        Service first = services.start("", List.of(Mails.Customers.class, Mails.Orders.class));
        services.start("", List.of(Mails.Customers.class, Mails.MovedOrders.class));

        awaitProblems(first, "name_conflict");
        assertThat(first.problems().get(0).remedy()).contains("spring.application.name");
    }

    @Test
    void a_renamed_handler_is_not_reported_as_detached_while_its_new_release_starts() {
        Service old = services.start("shop", List.of(Mails.Orders.class), "fanout.lease-length=1m");

        services.start(
                "shop",
                List.of(Mails.Orders.class),
                () -> {
                    OrdinaryChanges.awaitSurveys(database);
                    assertThat(old.problems()).extracting(Problem::kind).containsExactly("unowned");
                },
                "mail.name=notify",
                "mail.former=mail");
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void a_rebuild_mark_is_shown_at_once_and_logged_when_it_has_lasted_a_lease(CapturedOutput output) {
        Service patient = services.start(
                "shop", List.of(Confirm.class, OrderMail.class), "fanout.lease-length=1m", "fanout.lag.late=3s");
        database.execute("update fanout.attachment set needs_rebuild = true where child = 'confirm'");
        awaitProblems(patient, "needs_rebuild");
        patient.fanout().children().detach("send-mail");
        eventually().until(() -> output.getAll().contains("problem started kind=handler_detached"));
        services.stop(patient);
        assertThat(output).doesNotContain("kind=needs_rebuild");

        services.start(
                "shop",
                List.of(Confirm.class),
                "fanout.lease-length=1s",
                "fanout.heartbeat-interval=100ms",
                "fanout.lag.late=3s");

        eventually().until(() -> output.getAll().contains("problem started kind=needs_rebuild"));
    }

    @Test
    void a_second_service_keeps_the_backlog_of_a_first_that_is_down() {
        services.stop(services.start("shop", List.of(OrderMail.class)));
        services.start("shop", List.of(OrderMail.class), "fanout.append-only=true")
                .publish(orders());
        Service second = services.start("billing", List.of(InvoiceMail.class));
        second.publish(List.of(new Invoice("1")));
        eventually()
                .untilAsserted(() ->
                        assertThat(second.problems()).extracting(Problem::kind).contains("name_conflict"));
        eventually()
                .until(() -> second.fanout().status().children().stream()
                        .anyMatch(child -> child.lag().age().toSeconds() > 3)); // over a lease
        services.stop(second);

        Service first = services.start("shop", List.of(OrderMail.class));

        eventually()
                .untilAsserted(() -> assertThat(first.received(OrderMail.class)).containsAll(orders()));
        awaitProblems(first, "filter_rollout");
        assertThat(first.problems().get(0).cause()).contains("a second service");
        assertThat(first.problems().get(0).remedy())
                .contains("Only if losing the missed events is acceptable")
                .doesNotContain("rebuild");
    }

    @Test
    void the_remedy_for_a_taken_name_gives_the_first_application() {
        services.stop(services.start("shop", List.of(OrderMail.class)));
        Service second = services.start("billing", List.of(InvoiceMail.class));
        awaitProblems(second, "name_conflict");
        assertThat(second.problems().get(0).remedy()).endsWith("start it once with spring.application.name=shop.");
        services.stop(second);

        services.stop(services.start("shop", List.of(InvoiceMail.class)));
        Service next = services.start("billing", List.of(InvoiceMail.class));
        next.publish(List.of(new Invoice("1")));

        eventually().until(() -> next.received(InvoiceMail.class).contains(new Invoice("1")));
        awaitProblems(next);
    }

    @Test
    void a_renamed_application_can_replace_the_event_type_of_a_handler() {
        services.stop(services.start("shop", List.of(OrderMail.class)));
        services.stop(services.start("store", List.of(OrderMail.class)));
        services.start("store", List.of(OrderMail.class), "fanout.append-only=true")
                .publish(orders());
        Service next = services.start("store", List.of(InvoiceMail.class));

        next.publish(List.of(new Invoice("1")));

        eventually()
                .untilAsserted(
                        () -> assertThat(next.received(InvoiceMail.class)).hasSize(1));
        awaitProblems(next);
    }

    @Test
    void a_detached_handler_is_reported_until_it_is_attached() {
        Service shop = services.start("shop", List.of(Confirm.class));

        shop.fanout().children().detach("confirm");
        awaitProblems(shop, "handler_detached");

        shop.fanout().children().attach("confirm");
        awaitProblems(shop);
    }
}
