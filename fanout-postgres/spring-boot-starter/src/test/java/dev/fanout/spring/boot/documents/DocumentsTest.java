// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.documents;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Applied;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.documents.DocumentStream;
import dev.fanout.documents.Documents;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutDocumentsAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.PersistenceContext;
import java.io.ByteArrayInputStream;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.hibernate.context.spi.CurrentTenantIdentifierResolver;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.diagnostics.FailureAnalyzer;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.assertj.AssertableApplicationContext;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.DependsOn;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.PropertiesPropertySource;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;

/** Runs documents that beans and properties define. */
@FanoutTest
@Tag("long")
class DocumentsTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String PRODUCT = "fanout.documents.product.";
    private static final String TABLES = """
            create table brand (id int primary key, name text);
            create table product (id int primary key, brand_id int);
            create index on product (brand_id);
            create view product_search as select p.id, jsonb_build_object('brand', b.name) as document
                from product p join brand b on b.id = p.brand_id;
            insert into brand values (1, 'Acme');
            insert into product values (1, 1), (2, 1)
            """;

    private DataSource dataSource;
    private JdbcTemplate jdbc;

    @BeforeEach
    void connect(TestDatabase database) {
        database.reset();
        dataSource = database.pool(8);
        jdbc = new JdbcTemplate(dataSource);
    }

    @Test
    void properties_and_a_bean_feed_their_children_in_another_schema() {
        withProperties()
                .withPropertyValues("fanout.schema=outbox", PRODUCT + "partitions=2")
                .withUserConfiguration(LateTables.class, Search.class, Brands.class, Streams.class)
                .run(context -> {
                    Map<String, String> products = context.getBean(Search.class).brands;
                    Streams streams = context.getBean(Streams.class);
                    await().atMost(TIMEOUT).until(() -> products.equals(Map.of("1", "Acme", "2", "Acme")));

                    jdbc.execute("update brand set name = 'Apex'; delete from product where id = 2");

                    assertThat(streams.products().awaitApplied("search", TIMEOUT))
                            .isEqualTo(Applied.APPLIED);
                    assertThat(products).isEqualTo(Map.of("1", "Apex"));
                    assertThat(streams.brands().awaitApplied("brand-sink", TIMEOUT))
                            .isEqualTo(Applied.APPLIED);
                    assertThat(context.getBean(Sink.class).documents.get("1")).contains("Apex");
                });
    }

    @ParameterizedTest
    @CsvSource({"install-triggers=true, 1", "refresh-all-on=brand, 2"})
    void a_view_needs_no_declared_tables(String property, long refreshes) {
        runner().withPropertyValues(
                        PRODUCT + "view=product_search", PRODUCT + "install-triggers=true", PRODUCT + property)
                .withUserConfiguration(LateTables.class, Search.class)
                .run(context -> {
                    DocumentStream products = context.getBean(DocumentStream.class);
                    assertThat(products.awaitApplied("search", TIMEOUT)).isEqualTo(Applied.APPLIED);

                    jdbc.execute("update brand set name = 'Apex'");

                    assertThat(products.awaitApplied("search", TIMEOUT)).isEqualTo(Applied.APPLIED);
                    assertThat(context.getBean(Search.class).brands).isEqualTo(Map.of("1", "Apex", "2", "Apex"));
                    assertThat(jdbc.queryForObject("select last_value from fanout.document_job_no_seq", Long.class))
                            .isEqualTo(refreshes);
                });
    }

    @Test
    void the_manuals_properties_for_a_tree_follow_a_renamed_ancestor() throws Exception {
        jdbc.execute("""
                create table category (id int primary key, parent_id int, name text);
                create table product (id int primary key, category_id int);
                insert into category values (1, null, 'all'), (2, 1, 'tools');
                insert into product values (1, 2);
                create view product_search as select p.id, jsonb_build_object('brand', (
                    with recursive up as (
                        select name, parent_id from category where id = p.category_id
                        union all select c.name, c.parent_id from category c join up on c.id = up.parent_id)
                    select name from up where parent_id is null)) as document from product p
                """);
        String page = Files.readString(Path.of("../../docs/reference/documents.md"));
        Properties shown = new Properties();
        shown.load(new StringReader(
                page.split("(?s)### Trees.*?```properties", 2)[1].split("```", 2)[0]));
        runner().withInitializer(context -> context.getEnvironment()
                        .getPropertySources()
                        .addFirst(new PropertiesPropertySource("manual", shown)))
                .withUserConfiguration(Search.class)
                .run(context -> {
                    DocumentStream products = context.getBean(DocumentStream.class);
                    assertThat(products.awaitApplied("search", TIMEOUT)).isEqualTo(Applied.APPLIED);

                    jdbc.execute("update category set name = 'everything' where id = 1");

                    assertThat(products.awaitApplied("search", TIMEOUT)).isEqualTo(Applied.APPLIED);
                    assertThat(context.getBean(Search.class).brands).isEqualTo(Map.of("1", "everything"));
                });
    }

    @Test
    void the_properties_that_a_refusal_prints_can_be_pasted() {
        jdbc.execute("""
                create table language (code text primary key);
                create table product (id int primary key, name text);
                create table "Übersetzung" (product_id int, code text, name text, primary key (product_id, code));
                create view product_search as
                select p.id, l.code, jsonb_build_object('brand', coalesce(t.name, p.name)) as document
                  from product p cross join language l left join "Übersetzung" t on t.product_id = p.id and t.code = l.code;
                insert into language values ('de');
                insert into product values (1, 'one'), (2, 'two')
                """);
        ApplicationContextRunner refused = runner().withPropertyValues(
                        PRODUCT + "view=product_search",
                        PRODUCT + "id-columns=id,code",
                        PRODUCT + "install-triggers=true")
                .withUserConfiguration(Search.class);
        Properties pasted = new Properties();
        refused.run(context -> {
            FailureAnalyzer analyzer = BeanUtils.instantiateClass(
                    Class.forName("dev.fanout.spring.boot.internal.FanoutFailureAnalyzer"), FailureAnalyzer.class);
            String action = analyzer.analyze(context.getStartupFailure()).getAction();
            pasted.load(new ByteArrayInputStream(
                    action.substring(action.indexOf('\n')).getBytes(StandardCharsets.UTF_8)));
        });

        refused.withInitializer(context -> context.getEnvironment()
                        .getPropertySources()
                        .addFirst(new PropertiesPropertySource("pasted", pasted)))
                .run(context -> {
                    Map<String, String> products = context.getBean(Search.class).brands;
                    await().atMost(TIMEOUT).until(() -> products.equals(Map.of("1:de", "one", "2:de", "two")));

                    jdbc.execute("""
                            delete from product where id = 2;
                            insert into language values ('fr');
                            insert into "Übersetzung" values (1, 'de', 'eins')
                            """);

                    await().atMost(TIMEOUT).until(() -> products.equals(Map.of("1:de", "eins", "1:fr", "one")));
                });
    }

    @Test
    void a_jpa_loader_reads_tables_that_hibernate_creates() {
        runner().withUserConfiguration(Jpa.class, Books.class).run(context -> {
            jdbc.execute("insert into book (id, title) values (1, 'Emma'); insert into book_tags values (1, 'novel')");

            assertThat(context.getBean(DocumentStream.class).awaitApplied("book-sink", TIMEOUT))
                    .isEqualTo(Applied.APPLIED);
            assertThat(context.getBean(Sink.class).documents.get("1")).contains("Emma", "novel");
        });
    }

    @Test
    void a_lazy_application_waits_for_hibernate_in_the_background() {
        runner().withInitializer(context ->
                        context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()))
                .withUserConfiguration(Jpa.class)
                .withBean(Documents.class, () -> titles("book", "title"))
                .run(context -> {
                    assertThat(context).hasNotFailed();
                    assertThat(triggers("book")).isPositive();
                });
    }

    @Test
    void a_loader_on_a_multi_tenant_session_is_refused() {
        runner().withUserConfiguration(Jpa.class, Books.class)
                .withBean(OneTenant.class)
                .run(context -> assertRefused(context, "bean 'books' loads documents through a multi-tenant"));
    }

    @Test
    void an_append_only_process_installs_triggers_and_loads_nothing() {
        jdbc.execute(TABLES);
        withProperties().withPropertyValues("fanout.append-only=true").run(context -> {
            assertThat(triggers("brand")).isPositive();
            assertThat(context.getBean(DocumentStream.class).state().backfilled())
                    .isFalse();
        });
    }

    @Test
    void a_missing_view_stops_only_a_process_that_delivers() {
        withProperties().run(context -> assertRefused(context, "product_search"));
        withProperties()
                .withPropertyValues("fanout.append-only=true")
                .run(context -> assertThat(context).hasNotFailed().hasSingleBean(DocumentStream.class));
    }

    @Test
    void a_child_context_uses_the_documents_of_its_parent() {
        jdbc.execute(TABLES);
        withProperties()
                .run(parent -> withProperties()
                        .withParent(parent)
                        .run(child -> assertThat(child.getBean(DocumentStream.class))
                                .isSameAs(parent.getBean(DocumentStream.class))));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            fanout.documents.product.veiw=v | unknown properties [fanout.documents.product.veiw]
            fanout.documents.product.tables[0].colum=id | list of tables has [name, key, lookup, columns]
            fanout.documents.product.query=select 1 | set either view or query
            fanout.documents.product.page-size=0 | fanout.documents.product.page-size
            fanout.documents.product.partitions=0 | fanout.documents.product.partitions
            fanout.documents.product.history=some | fanout.documents.product.history
            fanout.documents.product.tables[2].name=tag | fanout.documents.product.tables[2] is incomplete
            fanout.documents.other.revision=2 | fanout.documents.other needs one source
            fanout.streams.product.entities=product | remove fanout.streams.product
            """)
    void a_wrong_property_is_named(String property, String message) {
        withProperties().withPropertyValues(property).run(context -> assertRefused(context, message));
    }

    @Test
    void a_name_that_is_defined_twice_is_refused() {
        withProperties()
                .withBean("products", Documents.class, () -> titles("product", "id"))
                .run(context -> assertRefused(context, "by bean 'products' and by fanout.documents.product"));
    }

    @Test
    void an_engine_that_ignores_the_customizers_is_refused() {
        withProperties()
                .withUserConfiguration(OwnEngine.class)
                .run(context -> assertRefused(context, "apply every FanoutCustomizer bean"));
    }

    @Test
    void without_the_module_only_its_properties_are_refused() {
        FilteredClassLoader without = new FilteredClassLoader("dev.fanout.documents");
        runner().withClassLoader(without)
                .run(context -> assertThat(context).hasNotFailed().doesNotHaveBean("fanoutDocumentRegistry"));
        withProperties()
                .withClassLoader(without)
                .run(context -> assertRefused(context, "add the dependency dev.fanout:fanout-documents"));
    }

    private ApplicationContextRunner runner() {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        FanoutAutoConfiguration.class,
                        FanoutHandlersAutoConfiguration.class,
                        FanoutDocumentsAutoConfiguration.class))
                .withBean(DataSource.class, () -> dataSource, definition -> definition.setDestroyMethodName(""));
    }

    private ApplicationContextRunner withProperties() {
        return runner().withPropertyValues(
                        PRODUCT + "view=product_search",
                        PRODUCT + "install-triggers=true",
                        PRODUCT + "tables[0].name=product",
                        PRODUCT + "tables[0].key[0]=id",
                        PRODUCT + "tables[1].name=brand",
                        PRODUCT + "tables[1].key=id",
                        PRODUCT + "tables[1].lookup=select id from product where brand_id = any(?)");
    }

    private static Documents titles(String table, String column) {
        return Documents.of(table)
                .query("select id, jsonb_build_object('title', " + column + ") as document from " + table)
                .table(table, "id")
                .installTriggers();
    }

    private Integer triggers(String table) {
        return jdbc.queryForObject("select count(*) from pg_trigger where tgrelid = ?::regclass", Integer.class, table);
    }

    private static void assertRefused(AssertableApplicationContext context, String message) {
        assertThat(context).getFailure().hasStackTraceContaining(message);
    }

    /** Creates the tables after the engine is built. */
    static class LateTables {

        @Bean
        @DependsOn("fanout")
        InitializingBean tables(DataSource dataSource) {
            return () -> new JdbcTemplate(dataSource).execute(TABLES);
        }
    }

    record Streams(
            @Qualifier("product") DocumentStream products,
            @Qualifier("brands") DocumentStream brands) {}

    record Product(String brand) {}

    @FanoutProjection(name = "search", stream = "product")
    static class Search {

        final Map<String, String> brands = new ConcurrentHashMap<>();

        @OnEvent("product.saved")
        void saved(Product product, Event event) {
            brands.put(event.entity().id(), product.brand());
        }

        @OnEvent("product.deleted")
        void deleted(Event event) {
            brands.remove(event.entity().id());
        }
    }

    static class Sink implements Projection {

        final Map<String, String> documents = new ConcurrentHashMap<>();

        @Override
        public Outcome apply(Event event) {
            documents.put(event.entity().id(), event.payload().json());
            return Outcome.applied();
        }
    }

    @Import(Sink.class)
    static class Brands {

        @Bean
        Documents brands() {
            return titles("brand", "name");
        }

        @Bean
        FanoutCustomizer brandSink(Sink sink) {
            return builder ->
                    builder.child("brand-sink", child -> child.of("brand").projection(sink));
        }
    }

    @Import(BookLoader.class)
    static class Books {

        // snippet: documents-spring
        @Bean
        Documents books(BookLoader loader) {
            return Documents.of("book")
                    .loader("select id from book", (ids, tx) -> loader.load(ids))
                    .table("book", "id")
                    .table("book_tags", "book_id")
                    .installTriggers();
        }
        // end

        @Bean
        @FanoutProjection(name = "book-sink", stream = "book")
        Sink bookSink() {
            return new Sink();
        }
    }

    static class BookLoader {

        @PersistenceContext
        EntityManager entities;

        @Transactional
        public Map<String, Object> load(List<String> ids) {
            Map<String, Object> documents = new HashMap<>();
            for (String id : ids) {
                Book book = entities.find(Book.class, Long.valueOf(id));
                documents.put(id, List.of(book.title, List.copyOf(book.tags)));
            }
            return documents;
        }
    }

    @EnableTransactionManagement
    static class Jpa {

        @Bean
        LocalContainerEntityManagerFactoryBean entityManagerFactory(DataSource dataSource, List<OneTenant> tenants) {
            LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
            factory.setDataSource(dataSource);
            factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            factory.setPackagesToScan(Book.class.getPackageName());
            factory.setBootstrapExecutor(new SimpleAsyncTaskExecutor());
            factory.getJpaPropertyMap().put("hibernate.hbm2ddl.auto", "create-only");
            tenants.forEach(tenant -> factory.getJpaPropertyMap().put("hibernate.tenant_identifier_resolver", tenant));
            return factory;
        }

        @Bean
        @Lazy
        JpaTransactionManager transactionManager(EntityManagerFactory factory) {
            return new JpaTransactionManager(factory);
        }
    }

    static class OneTenant implements CurrentTenantIdentifierResolver<String> {

        @Override
        public String resolveCurrentTenantIdentifier() {
            return "fallback";
        }

        @Override
        public boolean validateExistingCurrentSessions() {
            return false;
        }
    }

    static class OwnEngine {

        @Bean
        Fanout<Connection> engine(DataSource dataSource) {
            return Fanout.builder(PostgresStore.of(dataSource)).build();
        }
    }
}
