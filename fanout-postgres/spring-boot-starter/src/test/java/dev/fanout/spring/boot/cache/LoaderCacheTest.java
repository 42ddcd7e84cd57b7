// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.cache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Applied;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Status;
import dev.fanout.documents.DocumentStream;
import dev.fanout.documents.Documents;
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
import jakarta.persistence.TypedQuery;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.hibernate.CacheMode;
import org.hibernate.KeyType;
import org.hibernate.Session;
import org.hibernate.SessionFactory;
import org.hibernate.jpa.HibernateHints;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.data.jpa.repository.JpaRepository;
import org.springframework.data.jpa.repository.config.EnableJpaRepositories;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** Runs JPA loaders in an application that has a second-level cache and a query cache. */
@FanoutTest
@Tag("long")
class LoaderCacheTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String UPDATE = "update film set title = 'new'; update film_tags set tags = 'new'";

    private DataSource dataSource;
    private JdbcTemplate jdbc;

    @BeforeEach
    void createTables(TestDatabase database) {
        database.reset();
        dataSource = database.pool(8);
        jdbc = new JdbcTemplate(dataSource);
        jdbc.execute("""
                create table film (id bigint primary key, code text, title text);
                create table film_tags (film_id bigint, tags text);
                insert into film values (1, 'a', 'old');
                insert into film_tags values (1, 'old')
                """);
    }

    @Test
    void a_loader_sees_an_sql_update_while_the_application_keeps_its_cache() {
        runner().withUserConfiguration(FilmDocuments.class).run(context -> {
            Reader reader = context.getBean(Reader.class);
            assertThat(readEveryWay(reader).values()).containsOnly("old");

            jdbc.execute(UPDATE);

            assertThat(context.getBean(DocumentStream.class).awaitApplied("sink", TIMEOUT))
                    .isEqualTo(Applied.APPLIED);
            assertThat(context.getBean(Sink.class).document).contains("new").doesNotContain("old");
            assertThat(readEveryWay(reader).values()).containsOnly("old");
        });
    }

    @Test
    void an_audit_bypasses_the_cache_and_reports_the_loaders_that_cannot() {
        runner().run(context -> {
            Reader reader = context.getBean(Reader.class);
            SessionFactory sessions =
                    context.getBean(EntityManagerFactory.class).unwrap(SessionFactory.class);
            Fanout<?> fanout = context.getBean(Fanout.class);
            assertThat(readEveryWay(reader).values()).containsOnly("old");
            jdbc.execute(UPDATE);

            assertThat(audit("bypassed", () -> readEveryWay(reader)))
                    .contains("new")
                    .doesNotContain("old");
            assertThat(audit("initializer", reader::initializerProperty)).contains("kept");
            assertThat(readEveryWay(reader).values()).containsOnly("old");

            audit("own-session", () -> sessions.fromSession(session -> session.find(Film.class, 1L).title));
            audit("own-mode", reader::withOwnCacheMode);
            audit("natural-id", reader::byNaturalId);
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(fanout.status().problems())
                            .filteredOn(problem -> problem.kind().equals("hibernate_cache"))
                            .extracting(Status.Problem::subject)
                            .containsExactlyInAnyOrder("own-session", "own-mode", "natural-id"));
        });
    }

    /** Returns the value that an audit in shadow mode expects. The loader runs on the calling thread. */
    private String audit(String name, Supplier<Object> read) throws Exception {
        return definition(name, read)
                .auditSource(dataSource)
                .read(List.of(EntityRef.of(name, "1")))
                .get(0)
                .value();
    }

    private static Documents definition(String name, Supplier<Object> read) {
        return Documents.of(name).loader("select id from film", (ids, tx) -> Map.of("1", List.of(read.get())));
    }

    private static Map<String, String> readEveryWay(Reader reader) {
        return Map.of(
                "transaction", reader.inTransaction(),
                "collection", reader.tag(),
                "repository", reader.fromRepository(),
                "shared", reader.withoutTransaction(),
                "query", reader.fromQuery());
    }

    private ApplicationContextRunner runner() {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        FanoutAutoConfiguration.class,
                        FanoutHandlersAutoConfiguration.class,
                        FanoutDocumentsAutoConfiguration.class))
                .withBean(DataSource.class, () -> dataSource, definition -> definition.setDestroyMethodName(""))
                .withUserConfiguration(Jpa.class, Reader.class);
    }

    interface Films extends JpaRepository<Film, Long> {}

    static class Reader {

        @PersistenceContext
        EntityManager entities;

        @Autowired
        Films films;

        @Transactional(readOnly = true)
        public String inTransaction() {
            return entities.find(Film.class, 1L).title;
        }

        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public String tag() {
            return entities.find(Film.class, 1L).tags.iterator().next();
        }

        public String fromRepository() {
            return films.findById(1L).orElseThrow().title;
        }

        public String withoutTransaction() {
            return entities.find(Film.class, 1L).title;
        }

        public String fromQuery() {
            return cachedQuery().getSingleResult();
        }

        public String withOwnCacheMode() {
            return cachedQuery()
                    .setHint(HibernateHints.HINT_CACHE_MODE, CacheMode.NORMAL)
                    .getSingleResult();
        }

        @Transactional
        public String byNaturalId() {
            return entities.unwrap(Session.class).find(Film.class, "a", KeyType.NATURAL).title;
        }

        public Object initializerProperty() {
            return entities.getProperties().get("initializer");
        }

        private TypedQuery<String> cachedQuery() {
            return entities.createQuery("select title from Film", String.class)
                    .setHint(HibernateHints.HINT_CACHEABLE, true);
        }
    }

    @FanoutProjection(name = "sink", stream = "film")
    static class Sink {

        volatile String document;

        @OnEvent("film.saved")
        void saved(Event event) {
            document = event.payload().json();
        }

        @OnEvent("film.deleted")
        void deleted() {}
    }

    @Import(Sink.class)
    static class FilmDocuments {

        @Bean
        Documents documents(Reader reader) {
            return definition("film", () -> readEveryWay(reader))
                    .table("film", "id")
                    .table("film_tags", "film_id")
                    .installTriggers();
        }
    }

    @EnableTransactionManagement
    @EnableJpaRepositories(considerNestedRepositories = true)
    static class Jpa {

        @Bean
        LocalContainerEntityManagerFactoryBean entityManagerFactory(DataSource dataSource) {
            LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
            factory.setDataSource(dataSource);
            factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            factory.setPackagesToScan(Film.class.getPackageName());
            factory.setEntityManagerInitializer(entities -> entities.setProperty("initializer", "kept"));
            factory.setJpaPropertyMap(Map.of(
                    "hibernate.cache.region.factory_class", "jcache",
                    "hibernate.cache.use_query_cache", "true",
                    "hibernate.javax.cache.missing_cache_strategy", "create"));
            return factory;
        }

        @Bean
        JpaTransactionManager transactionManager(EntityManagerFactory factory) {
            return new JpaTransactionManager(factory);
        }
    }
}
