// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.tenants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutScheduled;
import dev.fanout.spring.boot.Replicas;
import dev.fanout.spring.boot.Replicas.Replica;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Appends that would put one entity into both the default tenant and the current one. */
@FanoutTest
@Tag("long")
class SplitEntitiesTest {

    private final TestDatabase database;
    private final Replicas replicas;

    SplitEntitiesTest(TestDatabase database) {
        this.database = database;
        this.replicas = new Replicas(database);
    }

    @AfterEach
    void stop() {
        replicas.close();
    }

    @FanoutEvent(type = "customer.moved", entity = "customer", id = "id")
    record Moved(String id) {}

    @FanoutEvent(type = "customer.counted", entity = "customer")
    record Counted(String id) {}

    @FanoutEvent(type = "price.set", entity = "price", id = "id", tenant = "'default'")
    record PriceSet(String id) {}

    static class Reader {
        @FanoutHandler("customers")
        void on(Moved event) {}

        @FanoutHandler("prices")
        void on(PriceSet event) {}

        @FanoutScheduled(name = "nightly", cron = "0 0 3 * * *")
        void run() {}
    }

    @AfterEach
    void clearTenant() {
        CurrentTenant.clear();
    }

    private Replica withTenants(String property) {
        return replicas.start(Reader.class, EventTenantsTest.TenantContext.class, property);
    }

    private List<String> entities() {
        return database.column(
                "select tenant || ' ' || type || ' ' || id from fanout.entity where type <> 'fanout-schedule' order by 1");
    }

    @Test
    void an_append_without_a_tenant_throws_while_another_is_current() {
        CurrentTenant.set("acme"); // the start sets the schedule's timer on this thread
        Replica shop = withTenants("fanout.publish=immediate");
        EventAppender events = shop.context().getBean(EventAppender.class);
        Append unnamed = Append.to("customer", "1").key("m-1").event("customer.moved", new Moved("1"));

        for (Runnable call : List.<Runnable>of(
                () -> events.append(unnamed),
                () -> events.schedule(
                        "k", Instant.EPOCH, Append.to("customer", "1").event("customer.moved", 1)))) {
            assertThatThrownBy(() -> shop.commit(call))
                    .hasMessageContainingAll("'acme'", "new EntityRef(tenant, type, id)", "EntityRef.of(type, id)");
        }
        shop.commit(() -> {
            events.append(Append.to(EntityRef.of("customer", "2")).event("customer.moved", new Moved("2")));
            events.append(Append.to(new EntityRef("acme", "customer", "3")).event("customer.moved", new Moved("3")));
            events.append(Append.to("price", "4").event("price.set", new PriceSet("4")));
            CurrentTenant.clear();
            events.append(unnamed);
        });

        assertThat(entities())
                .containsExactly("acme customer 3", "default customer 1", "default customer 2", "default price 4");
        assertThat(database.number("select count(*) from fanout.timers where entity_type = 'fanout-schedule'"))
                .isOne();
    }

    @ParameterizedTest
    @ValueSource(strings = {"immediate", "at-commit"})
    void a_publication_does_not_split_an_entity_of_the_default_tenant(String mode) {
        replicas.start(Reader.class).publish(new Moved("1"), new Moved("2"));
        Replica shop = withTenants("fanout.publish=" + mode);
        CurrentTenant.set("acme");

        assertThatThrownBy(() -> shop.publish(new Moved("3"), new Moved("1")))
                .hasMessageContainingAll("tenant = \"'default'\"", "'customer' to fanout.split-entity-types");
        assertThatThrownBy(() -> shop.commit(
                        () -> shop.context().getBean(EventAppender.class).schedule("k", Instant.EPOCH, new Moved("1"))))
                .hasMessageContaining("fanout.split-entity-types");
        assertThat(entities()).containsExactly("default customer 1", "default customer 2");

        shop.fanout().erase(EntityRef.of("customer", "2"));
        shop.publish(new Moved("2"), new Moved("3"), new Counted("1"));
        withTenants("fanout.split-entity-types=customer").publish(new Moved("1"));
        shop.publish(new Moved("1"));
        assertThat(entities()).contains("acme customer 1", "acme customer 2", "acme customer 3");
    }

    @Test
    void the_first_entity_of_the_default_tenant_counts_at_once() {
        Replica shop = withTenants("fanout.publish=immediate");
        CurrentTenant.set("acme");
        shop.publish(new Moved("1"));
        CurrentTenant.set("default");
        shop.publish(new Moved("2"));
        CurrentTenant.set("acme");

        assertThatThrownBy(() -> shop.publish(new Moved("2"))).hasMessageContaining("fanout.split-entity-types");
    }
}
