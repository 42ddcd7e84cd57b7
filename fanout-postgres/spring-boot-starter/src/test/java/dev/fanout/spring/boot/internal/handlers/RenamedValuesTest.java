// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.Replicas.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.example.renaming.PublishedOrders;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.OnReset;
import dev.fanout.spring.boot.Replicas;
import dev.fanout.spring.boot.Replicas.Replica;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Which stored events and running nodes make a changed payload class a refused rename. */
@FanoutTest
@Tag("long")
class RenamedValuesTest {

    private final TestDatabase database;
    private final Replicas replicas;

    RenamedValuesTest(TestDatabase database) {
        this.database = database;
        this.replicas = new Replicas(database);
    }

    @AfterEach
    void stop() {
        replicas.close();
    }

    record Address(String zip) {}

    record Location(String postcode) {}

    record Old(String id, long cents, String email, Address address, Map<String, List<Address>> stops) {}

    record Nested(String id, Location address) {}

    record InMap(String id, Map<String, List<Location>> stops) {}

    record Cents(String id, long cents) {}

    record Email(String id, String email) {}

    record Amount(String id, Long amount) {}

    @FanoutProjection(name = "${name:view}", stream = "orders")
    abstract static class View<P> {
        @OnEvent("order.placed")
        void placed(P event) {}
    }

    static class OldView extends View<Old> {}

    static class NestedView extends View<Nested> {}

    static class InMapView extends View<InMap> {}

    static class CentsView extends View<Cents> {}

    static class EmailView extends View<Email> {}

    static class AmountView extends View<Amount> {}

    @FanoutProjection(name = "model", stream = "orders")
    abstract static class Model<P> {
        @OnEvent("order.placed")
        void placed(P event) {}

        @OnReset
        void reset() {}
    }

    static class AmountModel extends Model<Amount> {}

    static class EmailModel extends Model<Email> {}

    static class PublishedModel extends Model<PublishedOrders.Placed> {}

    private static final String ORDERS = "fanout.streams.orders.entities=order";
    private static final Old OLD =
            new Old("1", 5, "a@example.com", new Address("10115"), Map.of("back", List.of(new Address("1"))));

    private void store(Object payload, Object... beans) throws Exception {
        try (Replica replica = replicas.start(
                Stream.concat(Stream.of(beans), Stream.of(ORDERS)).toArray())) {
            Applications.deliver(replica.context(), "order.placed", payload);
            eventually()
                    .until(() -> database.number(
                                    "select count(*) from fanout.outbox o where not exists (select from fanout.log l where l.event_seq = o.event_seq)")
                            == 0);
        }
    }

    @Test
    void a_rename_in_a_nested_object_is_refused_unless_no_nested_names_are_stored() throws Exception {
        store(OLD, OldView.class);

        assertThat(replicas.refusal(NestedView.class, ORDERS)).contains("Location", "[zip] and adds [postcode]");
        assertThat(replicas.refusal(InMapView.class, ORDERS)).contains("[zip] and adds [postcode]");

        database.execute(
                "update fanout.attachment set settings = settings - array(select k from jsonb_object_keys(settings) k where k like '%#%')");
        replicas.start(NestedView.class, ORDERS);
    }

    @Test
    void a_reader_may_swap_a_property_for_one_that_every_event_has() throws Exception {
        store(OLD, CentsView.class);

        assertThat(replicas.refusal(AmountView.class, ORDERS)).contains("[cents] and adds [amount]");
        replicas.start(EmailView.class, ORDERS);
    }

    @Test
    void without_a_stored_event_a_rename_is_refused_only_while_another_node_runs() {
        Replica old = replicas.start(CentsView.class, ORDERS);
        assertThat(replicas.refusal(AmountView.class, ORDERS)).contains("[cents] and adds [amount]");

        database.execute("create table dead_node as table fanout.node");
        old.close();
        database.execute("insert into fanout.node overriding system value table dead_node; drop table dead_node");

        replicas.start(AmountView.class, ORDERS);
    }

    @Test
    void a_new_read_model_is_compared_with_the_applications_other_handlers() throws Exception {
        store(OLD, CentsView.class);

        assertThat(replicas.refusal(CentsView.class, AmountModel.class, ORDERS))
                .contains("'model'", "[cents] and adds [amount]");
        replicas.start(CentsView.class, EmailModel.class, ORDERS).close();
        replicas.start(AmountView.class, "name=starts-at-the-tail", ORDERS);
    }

    @Test
    void a_first_handler_is_compared_with_what_its_application_has_published() throws Exception {
        store(Map.of("id", "1", "item", "tea", "coupon", "none"));

        assertThat(replicas.refusal(PublishedOrders.class, PublishedModel.class, ORDERS))
                .contains("[item] and adds [product]");
        // A service that only reads the class may have left out a property, and added an optional one.
        replicas.start(PublishedModel.class, ORDERS);
    }

    @Test
    void a_computed_property_or_a_type_id_is_no_dropped_one() throws Exception {
        store(Map.of("id", "1", "product", "tea", "gift", false, "kind", "placed"));

        replicas.start(PublishedOrders.class, PublishedModel.class, ORDERS);
    }
}
