// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Audit;
import dev.fanout.AuditedStore;
import dev.fanout.Audits;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.postgres.AuditQuery;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import dev.fanout.spring.boot.internal.handlers.projection.BeanStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;

/** Declares audits with attributes, properties and beans. */
@FanoutTest
@Tag("long")
class AuditDefinitionsTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private TestDatabase database;

    @BeforeEach
    void createTables(TestDatabase fresh) {
        database = fresh;
        database.reset();
        database.execute("""
                create table item (id int primary key, document jsonb);
                create table item_view (like item including all);
                create table legacy (like item including all);
                insert into item values (1, '{}')""");
    }

    @Test
    @SuppressWarnings("unchecked")
    void attributes_properties_and_beans_declare_audits() {
        runner().withPropertyValues(
                        "fanout.audits.search.grace=50ms",
                        "fanout.audits.search.repair-up-to=1",
                        "fanout.audits.search.interval=100ms",
                        "fanout.audits.by-property.rows-per-second=10",
                        "fanout.audits.turned-off.enabled=false",
                        "fanout.audits.view.repair-up-to=5",
                        "fanout.audits.legacyIndex.grace=50ms")
                .run(context -> {
                    Fanout<Connection> fanout = context.getBean(Fanout.class);
                    Audits audits = fanout.audits();
                    context.getBean("search", Sink.class).entries.put("foreign", "{}");

                    await().atMost(TIMEOUT).untilAsserted(() -> {
                        List<Audits.Summary> all = audits.list();
                        assertThat(all)
                                .as("%s", all)
                                .extracting(audit -> audit.name() + " " + audit.shadow() + " " + audit.missing() + " "
                                        + audit.excess())
                                .containsExactly(
                                        "by-attribute false 0 0",
                                        "by-property false 0 0",
                                        "legacyIndex true 1 0",
                                        "search false 0 1",
                                        "view false 0 0");
                        assertThat(database.column("select id from item_view")).containsExactly("1");
                    });
                });
    }

    @Test
    void the_manuals_bean_finds_and_repairs_a_changed_price() {
        database.execute("""
                create table product (id int primary key, name text, price numeric);
                create table product_copy (like product including all);
                insert into product values (1, 'lamp', 10);
                insert into product_copy values (1, 'lamp', 99)""");

        runner().withUserConfiguration(ProductCopy.class)
                .withPropertyValues("fanout.audits.productCopy.grace=50ms")
                .run(context -> {
                    Audits audits = context.getBean(Fanout.class).audits();
                    await().atMost(TIMEOUT)
                            .untilAsserted(() -> assertThat(audits.findings("productCopy", 10))
                                    .extracting(Audits.Finding::fields)
                                    .containsExactly(List.of("$.price")));

                    audits.repair("productCopy", 1);

                    await().atMost(TIMEOUT).until(() -> database.number("select price from product_copy") == 10);
                });
    }

    static class ProductCopy {

        // snippet: audit-table
        @Bean
        Audit productCopy(DataSource dataSource) {
            String query = "select id, jsonb_build_object('name', name, 'price', price) as document from product";
            return Audit.defaults()
                    .source(AuditQuery.of(dataSource, "product", query).source())
                    .store(AuditQuery.table(dataSource, "product", "product_copy")
                            .columns("name", "price")
                            .store());
        }
        // end
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            fanout.audits.serach.grace=1s          | fanout.audits.serach matches no @FanoutProjection
            fanout.audits.search.rate=1            | an audit has [enabled, rows-per-second
            fanout.audits.search.rows-per-second=0 | fanout.audits.search.rows-per-second
            fanout.audits.plain.enabled=true       | the audit cannot read its store
            settings=nothing                       | there is no Audit bean named 'nothing'
            """)
    void a_wrong_declaration_fails_the_start(String property, String message) {
        runner().withPropertyValues(property)
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining(message));
    }

    @Test
    void every_method_of_the_store_reaches_the_bean() {
        assertThat(Arrays.stream(BeanStore.class.getDeclaredMethods()).map(Method::getName))
                .containsAll(Arrays.stream(AuditedStore.class.getMethods())
                        .map(Method::getName)
                        .toList());
    }

    private ApplicationContextRunner runner() {
        return new ApplicationContextRunner()
                .withConfiguration(
                        AutoConfigurations.of(FanoutAutoConfiguration.class, FanoutHandlersAutoConfiguration.class))
                .withBean(DataSource.class, database::dataSource, definition -> definition.setDestroyMethodName(""))
                .withUserConfiguration(Beans.class)
                .withPropertyValues("fanout.streams.items.entities=item");
    }

    static class Beans {

        /** The engine must not create a projection's bean, which may inject it. */
        @Bean
        @FanoutProjection(name = "search", stream = "items", latestOnly = true, audit = true)
        Projection search(Fanout<Connection> fanout) {
            return new Sink();
        }

        @Bean
        @FanoutProjection(name = "by-attribute", stream = "items", latestOnly = true, audit = true)
        Sink byAttribute() {
            return new Sink();
        }

        @Bean
        @FanoutProjection(name = "by-property", stream = "items", latestOnly = true)
        Sink byProperty() {
            return new Sink();
        }

        @Bean
        @FanoutProjection(name = "turned-off", stream = "items", latestOnly = true, audit = true)
        Sink turnedOff() {
            return new Sink();
        }

        @Bean
        @FanoutProjection(name = "plain", stream = "items", latestOnly = true)
        Projection plain() {
            return event -> Outcome.applied();
        }

        @Bean
        @FanoutProjection(name = "view", stream = "items", auditBean = "${settings:viewAudit}")
        Projection view() {
            return event -> Outcome.applied();
        }

        @Bean
        Audit viewAudit(DataSource dataSource) {
            return compare(dataSource, "item_view").grace(Duration.ofMillis(50));
        }

        @Bean
        Audit legacyIndex(DataSource dataSource) {
            return compare(dataSource, "legacy").grace(Duration.ofDays(1));
        }

        private static Audit compare(DataSource dataSource, String table) {
            return Audit.defaults()
                    .source(AuditQuery.table(dataSource, "item", "item").source())
                    .store(AuditQuery.table(dataSource, "item", table).store());
        }
    }

    static class Sink implements Projection, AuditedStore {

        final Map<String, String> entries = new ConcurrentHashMap<>();

        @Override
        public Outcome apply(Event event) {
            entries.put(event.entity().id(), event.payload().json());
            return Outcome.applied();
        }

        @Override
        public List<Entry> read(List<Key> keys) {
            return keys.stream()
                    .filter(key -> entries.containsKey(key.id()))
                    .map(key -> new Entry(key.id(), entries.get(key.id())))
                    .toList();
        }

        @Override
        public Audit.Page<Key> keys(String position, int limit) {
            return new Audit.Page<>(
                    entries.keySet().stream()
                            .map(id -> new Key(id, EntityRef.of("item", id)))
                            .toList(),
                    null);
        }
    }
}
