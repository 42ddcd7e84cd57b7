// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.TIMEOUT;
import static dev.fanout.spring.boot.internal.handlers.Applications.deliver;
import static dev.fanout.spring.boot.internal.handlers.Applications.engine;
import static dev.fanout.spring.boot.internal.handlers.Applications.rebuild;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Rebuilds;
import dev.fanout.StartRefusedException;
import dev.fanout.Upcaster;
import dev.fanout.spring.boot.BootJackson;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.autoconfigure.FanoutCodecAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TcpProxy;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.annotation.Transactional;

/** Each subclass of a handler stands for one release of it. */
@FanoutTest
@Tag("long")
class RenamedPropertiesTest {

    private static final String TYPE = "order.placed";

    private TestDatabase database;
    private HikariDataSource pool;

    @BeforeEach
    void connect(TestDatabase database) {
        database.reset();
        this.database = database;
        this.pool = database.pool(8);
    }

    @AfterEach
    void disconnect() {
        pool.close();
    }

    @FanoutEvent(type = TYPE, entity = "order", id = "id")
    record Item(String id, String item) {}

    @FanoutEvent(type = TYPE, entity = "order", id = "id")
    record Product(String id, String product) {}

    record Both(String id, String item, String giftNote) {}

    record OnlyId(String id) {}

    record Aliased(String id, @JsonAlias("item") String product) {}

    @JsonIgnoreProperties("item")
    record Unrelated(String id, String coupon) {}

    @JsonIgnoreProperties(ignoreUnknown = true)
    record Lenient(String id, @JsonAlias("article") String product) {}

    record Pinned(String id, @JsonProperty("item") String product, String coupon) {}

    record Relabeled(String id, @JsonProperty("a/b,c") String item) {}

    record Line(String item) {}

    record Unwrapped(String id, @JsonUnwrapped Line line, String coupon) {}

    static class Mutable {
        public String id = "";
        public String product = "";
    }

    @FanoutProjection(name = "${name:sales}", renamedFrom = "${former:}", stream = "orders")
    abstract static class View<P> {
        @OnEvent("${types:order.placed}")
        void placed(P event) {}
    }

    static class ItemView extends View<Item> {}

    static class ProductView extends View<Product> {}

    static class BothView extends View<Both> {}

    static class OnlyIdView extends View<OnlyId> {}

    static class AliasedView extends View<Aliased> {}

    static class UnrelatedView extends View<Unrelated> {}

    static class LenientView extends View<Lenient> {}

    static class PinnedView extends View<Pinned> {}

    static class RelabeledView extends View<Relabeled> {}

    static class UnwrappedView extends View<Unwrapped> {}

    static class MutableView extends View<Mutable> {}

    static class MapView extends View<Map<String, Object>> {}

    static class ItemHandler {
        @Transactional
        @FanoutHandler(value = "sales", tables = "sale")
        void on(Item event) {}
    }

    static class ProductHandler {
        @Transactional
        @FanoutHandler(value = "sales", tables = "sale")
        void on(List<Product> events) {}
    }

    @FanoutConsumer(queue = "sales", stream = "orders")
    static class ItemConsumer {
        @OnEvent
        void on(Item event) {}
    }

    @FanoutConsumer(queue = "sales", stream = "orders")
    static class ProductConsumer {
        @OnEvent
        void on(Product event) {}
    }

    @FanoutConsumer(queue = "sales", stream = "orders", instance = "other")
    static class OtherInstance {
        @OnEvent
        void on(Product event) {}
    }

    @Test
    void aRenameIsRefusedAndStoresNothing() {
        database.execute("create table sale (id text primary key)");
        starts(release(ItemHandler.class));

        assertThat(refusal(release(ProductHandler.class)))
                .contains("'sales'", TYPE, Product.class.getName(), "drops the properties [item] and adds [product]")
                .containsSubsequence("@JsonProperty(\"item\")", "upcaster", "@JsonAlias(\"item\")")
                .contains("no older release reads the new events", "rollback", "@JsonIgnoreProperties(\"item\")");
        assertThat(sets()).containsExactly("properties/order.placed/1/id, item");
    }

    @FanoutEvent(type = TYPE, entity = "order", id = "id")
    record KeptName(String id, @JsonProperty("item") String product) {}

    static class KeptNameHandler {
        @FanoutHandler("sales")
        void on(KeptName event) {}
    }

    @Test
    void aRenameThatKeepsTheStoredNameStartsWithTheSameSet() {
        database.execute("create table sale (id text primary key)");
        starts(release(ItemHandler.class));

        starts(release(KeptNameHandler.class));

        assertThat(sets()).containsExactly("properties/order.placed/1/id, item");
    }

    @Test
    void anAdditionARemovalAndARollbackStart() {
        starts(release(ItemView.class));
        starts(release(BothView.class));
        starts(release(OnlyIdView.class));
        starts(release(ProductView.class));
        starts(release(ItemView.class));

        assertThat(sets()).hasSize(4);
        assertThat(refusal(release(PinnedView.class))).contains("drops the properties [product]");
    }

    @ParameterizedTest
    @EnumSource
    void anAliasOrAnIgnoredNameExplainsTheDroppedName(BootJackson jackson) {
        starts(release(jackson, ItemView.class));
        assertThat(refusal(release(jackson, LenientView.class))).contains("[item] and adds [product]");
        assertThat(refusal(release(jackson, MutableView.class))).contains("[item] and adds [product]");
        starts(release(jackson, AliasedView.class));

        forgetSets();
        starts(release(jackson, ItemView.class));
        starts(release(jackson, UnrelatedView.class));
    }

    @Test
    void anAliasedRenameMayComeWithARemoval() {
        starts(release(BothView.class));
        starts(release(AliasedView.class));
    }

    @ParameterizedTest
    @EnumSource
    void theNamesInJsonCount(BootJackson jackson) {
        starts(release(jackson, ItemView.class));
        assertThat(refusal(release(jackson, RelabeledView.class))).contains("[item] and adds [a/b,c]");
        starts(release(jackson, PinnedView.class));

        forgetSets();
        starts(release(jackson, BothView.class));
        assertThat(refusal(release(jackson, BothView.class)
                        .withPropertyValues(jackson.property("property-naming-strategy=SNAKE_CASE"))))
                .contains("[giftNote] and adds [gift_note]");
    }

    @Test
    void aClassWhoseNamesAreUnknownIsNotCompared() {
        starts(release(ItemView.class));
        starts(release(UnwrappedView.class));
        starts(release(MapView.class));

        assertThat(refusal(release(ProductView.class))).contains("[item] and adds [product]");
    }

    @Test
    void aNewRevisionExplainsOneChange() {
        starts(release(ItemView.class));
        assertThat(refusal(upcasting("order.paid", release(ProductView.class)))).contains("[item]");
        starts(upcasting(TYPE, release(ProductView.class)));

        assertThat(refusal(upcasting(TYPE, release(RelabeledView.class)))).contains("[product] and adds [a/b,c]");
        starts(release(ItemView.class));
    }

    @Test
    void aPatternHasTheRevisionsOfItsTypes() {
        starts(release(ItemView.class).withPropertyValues("types=order.*"));
        ApplicationContextRunner renamed = release(MutableView.class).withPropertyValues("types=order.*");

        assertThat(refusal(renamed)).contains("'order.*'");
        starts(upcasting(TYPE, renamed));
    }

    @Test
    void theSetsFollowARenamedHandler() {
        starts(release(ItemView.class));
        String[] renamed = {"name=revenue", "former=sales"};

        assertThat(refusal(release(ProductView.class).withPropertyValues(renamed)))
                .contains("'revenue'");
        assertThat(database.column("select child from fanout.attachment")).containsExactly("sales");
        starts(release(ItemView.class).withPropertyValues(renamed));
        assertThat(refusal(release(ProductView.class).withPropertyValues("name=revenue")))
                .contains("[item]");
    }

    @Test
    void eachInstanceOfAQueueHasItsOwnSets() {
        starts(release(ItemConsumer.class));

        assertThat(refusal(release(ProductConsumer.class))).contains("[item] and adds [product]");
        starts(release(OtherInstance.class));
    }

    @Test
    void aStartThatFailsLaterStoresNothing() {
        starts(release(ItemView.class));
        release(BothView.class)
                .withBean(SmartInitializingSingleton.class, () -> () -> {
                    throw new IllegalStateException("another bean fails");
                })
                .run(context -> assertThat(context).hasFailed());

        assertThat(sets()).containsExactly("properties/order.placed/1/id, item");
    }

    @Test
    void theFirstStartAfterAnUpgradeStoresItsSet() {
        starts(release(ItemView.class));
        forgetSets();

        starts(release(ProductView.class));
        assertThat(refusal(release(ItemView.class))).contains("[product] and adds [item]");
    }

    @Test
    void replicasThatStartAtOnceStoreOneSet() {
        starts(release(ItemView.class));
        DataSource second = database.dataSource();

        CompletableFuture<Void> other =
                CompletableFuture.runAsync(() -> starts(Applications.runner(second, BothView.class)));
        starts(release(BothView.class));
        other.join();

        assertThat(sets())
                .containsExactlyInAnyOrder(
                        "properties/order.placed/1/id, item", "properties/order.placed/1/giftNote, id, item");
    }

    @Test
    void aNodeThatDeclaresNoNamesKeepsTheSets() {
        starts(release(ItemView.class));
        database.execute("update fanout.attachment set settings = settings - 'concurrency'");

        release(MapView.class).run(_ -> await().atMost(TIMEOUT).until(() -> keys().contains("concurrency")));

        assertThat(sets()).containsExactly("properties/order.placed/1/id, item");
    }

    @Test
    void aNodeStoresItsSetOnceTheRowIsUnlocked() {
        starts(release(ItemView.class));
        release(BothView.class).withPropertyValues("fanout.append-only=true").run(context -> {
            try (Connection locker = database.connect();
                    Statement statement = locker.createStatement()) {
                locker.setAutoCommit(false);
                statement.execute("select from fanout.attachment for share");
                engine(context).start();
                assertThat(sets()).hasSize(1);
                locker.rollback();
            }
            await().atMost(TIMEOUT.multipliedBy(2)).until(() -> sets().size() == 2);
        });
    }

    @Test
    void theSetsSurviveRebuilds() {
        database.execute("create table sale (id text primary key)");
        starts(release(OnlyIdHandler.class));
        release(ItemHandler.class).run(context -> {
            deliver(context, TYPE, new Item("1", "tea"));
            // This node has not read the set, so only the store can keep it.
            database.execute("update fanout.attachment set settings = settings || '{\"properties/other/1/a\": \"1\"}'");
            rebuild(context, "sales");
            rebuild(context, "sales", Rebuilds.Option.IN_PLACE);
        });

        assertThat(sets()).hasSize(3);
        assertThat(refusal(release(ProductHandler.class))).contains("[item] and adds [product]");
    }

    @FanoutEvent(type = TYPE, entity = "order", id = "id")
    record Placed(String id) {}

    static class OnlyIdHandler {
        @Transactional
        @FanoutHandler(value = "sales", tables = "sale")
        void on(Placed event) {}
    }

    @Test
    void aStartDuringAnOutageIsCheckedWhenTheDatabaseReturns() {
        starts(release(ItemView.class));
        try (TcpProxy proxy = TcpProxy.inFrontOf(database.jdbcUrl())) {
            DataSource proxied = new DriverManagerDataSource(proxy.jdbcUrl(), database.user(), database.password());
            proxy.refuse();
            Applications.runner(proxied, ProductView.class).run(context -> {
                proxy.resume();
                await().atMost(TIMEOUT)
                        .untilAsserted(() -> assertThatThrownBy(engine(context)::start)
                                .hasMessageContaining("[item] and adds [product]"));
            });
            assertThat(sets()).hasSize(1);

            proxy.refuse();
            Applications.runner(proxied, BothView.class).run(context -> {
                assertThat(context).hasNotFailed();
                proxy.resume();
                await().atMost(TIMEOUT).until(() -> sets().size() == 2);
            });
        }
    }

    private ApplicationContextRunner release(Class<?> handler) {
        return Applications.runner(pool, handler)
                .withConfiguration(AutoConfigurations.of(FanoutTransactionAutoConfiguration.class));
    }

    private ApplicationContextRunner release(BootJackson jackson, Class<?> handler) {
        return release(handler)
                .withConfiguration(jackson.configuration())
                .withConfiguration(AutoConfigurations.of(FanoutCodecAutoConfiguration.class));
    }

    private static ApplicationContextRunner upcasting(String type, ApplicationContextRunner release) {
        return release.withBean(Upcaster.class, () -> Upcaster.ofMap(type, 1, _ -> {}));
    }

    /** Stores events with the old and the new names, so that only the stored sets decide. */
    private static void starts(ApplicationContextRunner release) {
        release.run(context -> {
            assertThat(context).hasNotFailed();
            for (Object payload : List.of(new Both("1", "tea", "for you"), new Product("1", "tea"))) {
                engine(context)
                        .awaitApplied(
                                Applications.append(
                                        context, Append.to("order", "1").event(TYPE, payload)),
                                TIMEOUT);
            }
        });
    }

    private static String refusal(ApplicationContextRunner release) {
        StringBuilder message = new StringBuilder();
        release.run(context -> {
            assertThat(context).hasFailed();
            Throwable cause = NestedExceptionUtils.getMostSpecificCause(context.getStartupFailure());
            assertThat(cause).isInstanceOf(StartRefusedException.class);
            message.append(cause.getMessage());
        });
        return message.toString();
    }

    private List<String> keys() {
        return database.column("select jsonb_object_keys(settings) from fanout.attachment");
    }

    private List<String> sets() {
        return keys().stream().filter(key -> key.startsWith("properties/")).toList();
    }

    private void forgetSets() {
        database.execute("update fanout.attachment set settings = '{}'");
    }
}
