// SPDX-License-Identifier: Apache-2.0
package com.example.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.jayway.jsonpath.JsonPath;
import dev.fanout.Fanout;
import dev.fanout.Rebuild;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.commons.support.HierarchyTraversalMode;
import org.junit.platform.commons.support.ReflectionSupport;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.context.TestContextManager;
import org.springframework.test.util.ReflectionTestUtils;

/** Reads, tests and changes the index of {@link Storage} on a real server. */
@Tag("long")
@ExtendWith(OutputCaptureExtension.class)
class StoreTest {

    private static final Store.Product TEAPOT = new Store.Product(1L, "Teapot", "Acme", null);
    private static final Store.Product CUP = new Store.Product(3L, "Cup2go", "Acme", null);
    private static final String ROWS =
            "insert into product values (1, 'Teapot', 'Acme', 'red'), (2, 'Kettle', 'Acme', 'red'), (3, 'Cup2go', 'Acme', 'blue')";

    /** PostgreSQL prints these with zero to six fraction digits. */
    private static final List<Instant> TIMES = IntStream.rangeClosed(0, 6)
            .mapToObj(digits -> Instant.parse("2024-05-06T07:08:09." + "1".repeat(digits) + "0Z"))
            .toList();

    private static final String TIMED_ROWS =
            "insert into product (id, name, created_at) select 10 + n, 'Clock', ('2024-05-06T07:08:09.' || repeat('1', n) || '0Z')::timestamptz from generate_series(0, 6) n";

    @TempDir
    static Path directory;

    private static SearchServer server;
    private static PostgresServer postgres;

    @BeforeAll
    static void startServers() throws IOException {
        server = new SearchServer(Files.createDirectory(directory.resolve("server")));
        postgres = PostgresServer.start();
        System.setProperty(SearchServer.IS_OPENSEARCH ? "opensearch.uris" : "spring.elasticsearch.uris", server.uri);
        server.awaitReady();
    }

    @AfterAll
    static void stopServers() {
        server.close();
        postgres.close();
    }

    @AfterEach
    void deleteTheApplicationsIndex() throws IOException {
        for (String index : read("/products.g*", "$.keys()")) {
            var request = (HttpURLConnection)
                    URI.create(server.uri + "/" + index).toURL().openConnection();
            request.setRequestMethod("DELETE");
            assertThat(request.getResponseCode()).isEqualTo(200);
        }
    }

    /** Replaces only addresses and logins. */
    @Test
    void the_guides_shop_is_searched_tested_and_moved_to_flyway_while_it_runs(@TempDir Path root) throws Exception {
        try (TestDatabase database = postgres.createDatabase();
                GuideProject project = new GuideProject(root)) {
            for (String chapter : List.of("getting-started", "read-model", "mail", "search", "test")) {
                project.follow(chapter);
            }
            project.addRepository();
            project.append("application.properties", "spring.elasticsearch.uris=" + server.uri + "\n");
            project.compile();
            String name = database.text("select quote_ident(current_database())");
            database.execute("create role shop login password 'app'; create role shop_owner login password 'owner';"
                    + "grant create on database " + name + " to shop; grant create on schema public to shop");
            List<String> changes = GuideProject.blocks("search", "sql");

            try (var first = startShop(project, database, "--spring.flyway.enabled=false")) {
                database.execute(changes.get(1) + changes.get(2) + TIMED_ROWS);
                await().atMost(Duration.ofMinutes(2))
                        .ignoreExceptions()
                        .until(() -> search("apex").equals(List.of("Teapot")));
                Object products = first.getBean(project.type("Products"));
                eventually(() -> assertThat(
                                ReflectionTestUtils.<List<Object>>invokeMethod(products, "findByName", "clock"))
                        .extracting("createdAt")
                        .containsExactlyInAnyOrderElementsOf(TIMES));

                project.follow("production");
                project.append("db/migration/V1__shop.sql", Files.readString(root.resolve("schema.sql")));
                Files.delete(root.resolve("schema.sql"));
                database.execute(grants(name) + "revoke create on database " + name
                        + " from shop; revoke create on schema public from shop");
                database.execute("update product set name = 'Samovar' where id = 1");
                eventually(() -> assertThat(search("apex")).containsExactly("Samovar"));

                assertPassed(run(project.type("ShopTest")), 1);
                new TestContextManager(project.type("ShopTest"))
                        .getTestContext()
                        .markApplicationContextDirty(null);
                assertThat(search("apex")).containsExactly("Samovar");

                addColour(project, root);
                try (var second = startShop(project, database)) {
                    assertThat(read("/products", "$..colour.type")).containsExactly("keyword");
                    database.execute("update product set colour = 'Blue' where id = 1");
                    eventually(() -> assertThat(search("colour:Blue")).containsExactly("Samovar"));
                    engine(first).close();
                    eventually(
                            () -> assertThat(engine(second).status().problems()).isEmpty());
                }
            }

            // A new environment, in which the shop's role has never owned anything.
            deleteTheApplicationsIndex();
            try (TestDatabase empty = postgres.createDatabase()) {
                empty.execute(grants(empty.text("select quote_ident(current_database())")));
                try (var shop = startShop(project, empty)) {
                    shop.getBean(JdbcTemplate.class).execute(changes.get(1));
                    await().atMost(Duration.ofMinutes(2))
                            .ignoreExceptions()
                            .until(() -> search("acme").size() == 2);
                    assertThat(
                                    empty.column(
                                            "select distinct p.proowner::regrole::text from pg_trigger t join pg_proc p on p.oid = t.tgfoid where t.tgrelid = 'product'::regclass"))
                            .containsExactly("shop_owner");
                    eventually(
                            () -> assertThat(engine(shop).status().problems()).isEmpty());
                }
            }
        }
    }

    private static String grants(String database) throws IOException {
        return GuideProject.blocks("production", "sql").get(0).replace("database postgres", "database " + database);
    }

    private static void addColour(GuideProject project, Path root) throws IOException {
        String schema = GuideProject.blocks("search", "sql").get(0);
        project.append(
                "db/migration/V2__colour.sql",
                "alter table product add colour text default 'Red';"
                        + schema.replace("'name', p.name", "'colour', p.colour, 'name', p.name"));
        Path mapping = root.resolve("product-mapping.json");
        Files.writeString(
                mapping,
                Files.readString(mapping).replace("\"name\"", "\"colour\": {\"type\": \"keyword\"}, \"name\""));
    }

    /** After a migration of the running shop, the start waits until the old node has written the new field. */
    private static ConfigurableApplicationContext startShop(GuideProject project, TestDatabase database, String... more)
            throws Exception {
        boolean isRunning = database.number("select count(to_regclass('product'))") > 0;
        SpringApplication shop = new SpringApplication(project.type("ShopApplication"));
        FanoutCustomizer slowStart =
                builder -> eventually(() -> assertThat(search("colour:Red")).isNotEmpty());
        if (isRunning) {
            shop.addInitializers(context -> context.getBeanFactory().registerSingleton("slowStart", slowStart));
        }
        List<String> arguments = new ArrayList<>(List.of(more));
        arguments.addAll(List.of(
                "--spring.datasource.url=" + database.jdbcUrl(),
                "--spring.datasource.username=shop",
                "--spring.datasource.password=app",
                "--OWNER_PASSWORD=owner"));
        return shop.run(arguments.toArray(String[]::new));
    }

    @Test
    void tests_find_exactly_their_own_rows_after_any_cleaner_or_earlier_run() throws IOException {
        Properties before = (Properties) System.getProperties().clone();
        try (TestDatabase database = postgres.createDatabase()) {
            System.setProperty("spring.datasource.url", database.jdbcUrl());
            System.setProperty("spring.datasource.username", database.user());
            System.setProperty("spring.datasource.password", database.password());
            assertPassed(run(CleanersIT.class, "finds_its_own_row_after_each_cleaner"), 1);
            System.setProperty(
                    "fanout.opensearch.products.mapping",
                    mappingWithColour("simple").replaceFirst(".*?=", ""));
            assertPassed(run(CleanersIT.class, "finds_the_tables_rows_with_a_new_analyzer"), 1);
            assertPassed(run(CleanersIT.NewDatabase.class, "finds_the_tables_rows_with_a_new_analyzer"), 1);
            assertPassed(run(CleanersIT.NewDatabase.class, "keeps_a_fixture_that_it_has_indexed_itself"), 1);
        } finally {
            System.setProperties(before);
        }
    }

    @Test
    void a_cached_context_gets_its_documents_back_after_another_has_replaced_the_index() {
        assertPassed(run(CachedContextIT.class, "finds_a_new_row"), 1);
        assertPassed(run(ProductsIT.class, "finds_a_red_cup"), 1);
        assertPassed(run(CachedContextIT.class, "finds_the_earlier_row_and_keeps_a_fixture"), 1);
    }

    @Test
    void searches_survive_the_applications_tests_a_new_field_and_a_new_analyzer() throws Exception {
        ScheduledExecutorService reader = Executors.newSingleThreadScheduledExecutor();
        try (TestDatabase database = postgres.createDatabase();
                ConfigurableApplicationContext first = deploy(database)) {
            Store.Products products = first.getBean(Store.Products.class);
            database.execute(ROWS);
            // The running child creates the index, and a search fails until then.
            await().atMost(Duration.ofMinutes(2))
                    .ignoreExceptions()
                    .until(() -> products.findById(2L).isPresent());
            database.execute("delete from product where id = 2");
            eventually(() -> assertThat(products.findById(2L)).isEmpty());
            eventually(() -> assertThat(search("brand:acme")).containsExactlyInAnyOrder("Teapot", "Cup2go"));
            assertThat(products.findById(1L)).contains(TEAPOT);
            assertThat(search("product")).isEmpty();
            if (!SearchServer.IS_OPENSEARCH) {
                assertThat((List<?>)
                                first.getBean("typedSearch", Callable.class).call())
                        .map(Store.Product.class::cast)
                        .containsExactlyInAnyOrder(TEAPOT, CUP);
            }
            Future<?> searches = reader.scheduleWithFixedDelay(
                    () -> assertThat(products.findByName("teapot")).containsExactly(TEAPOT),
                    0,
                    100,
                    TimeUnit.MILLISECONDS);

            runTheApplicationsTests();
            assertThat(search("brand:acme")).containsExactlyInAnyOrder("Teapot", "Cup2go");

            // The view changes while the old node still delivers, as in a rolling deploy.
            database.execute(
                    "create or replace view product_document as select id, name, brand, created_at, colour from product");
            eventually(() -> assertThat(engine(first).status().children()).anyMatch(child -> child.parked() > 0));
            try (var second = deploy(database, "--spring.sql.init.mode=never", mappingWithColour("standard"))) {
                engine(first).close();
                eventually(() -> assertThat(search("colour:blue")).containsExactly("Cup2go"));
                assertThat(engine(second)
                                .rebuilds()
                                .latest("products")
                                .filter(rebuild -> rebuild.form() == Rebuild.Form.BESIDE))
                        .isEmpty();
                assertThat(products.findByName("cup")).isEmpty();
            }
            try (var third = deploy(database, "--spring.sql.init.mode=never", mappingWithColour("simple"))) {
                eventually(() -> assertThat(products.findByName("cup")).containsExactly(CUP));
                eventually(() -> assertThat(engine(third).status().problems()).isEmpty());
            }
            if (searches.isDone()) {
                searches.get(); // throws the failure of a search
            }
            reader.shutdown();
            assertThat(reader.awaitTermination(2, TimeUnit.MINUTES)).isTrue();
        } finally {
            reader.shutdownNow();
        }
    }

    private static void runTheApplicationsTests() {
        // Each run meets the documents of the run before it.
        assertPassed(run(ProductsIT.class, "finds_a_red_cup"), 1);
        assertPassed(run(ProductsIT.class, "finds_a_red_cup", "finds_a_blue_cup"), 2);
        assertPassed(run(ProductsIT.class, "finds_a_blue_cup"), 1);
        assertPassed(run(ProductsIT.RandomPrefix.class, "finds_a_red_cup"), 1);
        assertThat(run(ProductsIT.WithoutPrefix.class, "finds_a_red_cup").getFailures())
                .singleElement()
                .satisfies(failure -> assertThat(failure.getException())
                        .rootCause()
                        .hasMessageContainingAll("'products'", "fanout.index-prefix"));
    }

    private static void assertPassed(TestExecutionSummary summary, int tests) {
        assertThat(summary.getFailures())
                .map(TestExecutionSummary.Failure::getException)
                .isEmpty();
        assertThat(summary.getTestsSucceededCount()).isEqualTo(tests);
    }

    private static TestExecutionSummary run(Class<?> type, String... methods) {
        var request = LauncherDiscoveryRequestBuilder.request();
        for (Method method : ReflectionSupport.findMethods(
                type, each -> each.isAnnotationPresent(Test.class), HierarchyTraversalMode.TOP_DOWN)) {
            if (methods.length == 0 || List.of(methods).contains(method.getName())) {
                request.selectors(DiscoverySelectors.selectMethod(type, method));
            }
        }
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        LauncherFactory.create().execute(request.build(), listener);
        return listener.getSummary();
    }

    @Test
    void an_index_that_a_repository_has_created_names_the_properties_that_fill_it(CapturedOutput log) throws Exception {
        List<String> offers = new ArrayList<>(List.of(
                "--fanout.index-prefix=own-",
                "--fanout.opensearch.products.enabled=false",
                "--fanout.opensearch.offers.stream=product"));
        try (TestDatabase database = postgres.createDatabase()) {
            try (var application = deploy(database, offers.toArray(String[]::new))) {
                database.execute(ROWS);
                eventually(
                        () -> assertThat(engine(application).status().problems().toString())
                                .contains("createIndex = false", "existing-index=true"));
                assertThat(log.getAll()).contains("fanout.opensearch.offers.plain-id=true");
            }
            offers.addAll(List.of(
                    "--fanout.opensearch.offers.existing-index=true", "--fanout.opensearch.offers.plain-id=true"));
            try (var application = deploy(database, offers.toArray(String[]::new))) {
                Store.Offers repository = application.getBean(Store.Offers.class);
                eventually(() -> assertThat(repository.count()).isEqualTo(3));
                assertThat(repository.findById(1L)).contains(new Store.Offer(1L, "Teapot", null));
                database.execute("delete from product where id = 1");
                eventually(() -> assertThat(repository.findById(1L)).isEmpty());

                database.execute(TIMED_ROWS);
                eventually(() -> assertThat(repository.findByCreatedAtAfter(Instant.EPOCH))
                        .map(Store.Offer::createdAt)
                        .containsExactlyInAnyOrderElementsOf(TIMES));
                assertThat(repository.findByCreatedAtAfter(TIMES.get(0).plusMillis(50)))
                        .hasSize(6);
            }
        }
    }

    private static ConfigurableApplicationContext deploy(TestDatabase database, String... overrides) {
        List<String> arguments = new ArrayList<>(List.of(overrides));
        arguments.addAll(List.of(
                "--spring.datasource.url=" + database.jdbcUrl(),
                "--spring.datasource.username=" + database.user(),
                "--spring.datasource.password=" + database.password()));
        return SpringApplication.run(Store.class, arguments.toArray(String[]::new));
    }

    private static String mappingWithColour(String analyzer) throws IOException {
        String name = analyzer.equals("standard") ? "" : ", \"analyzer\": \"" + analyzer + "\"";
        return "--fanout.opensearch.products.mapping="
                + Files.writeString(directory.resolve(analyzer + ".json"), """
                {"dynamic": "strict", "properties": {"id": {"type": "long"}, "name": {"type": "text"%s},
                 "brand": {"type": "text"}, "created_at": {"type": "date"}, "colour": {"type": "keyword"}}}""".formatted(name))
                        .toUri();
    }

    private static Fanout<?> engine(ApplicationContext application) {
        return application.getBean(Fanout.class);
    }

    private static void eventually(ThrowingRunnable assertion) {
        await().atMost(Duration.ofMinutes(2)).untilAsserted(assertion);
    }

    private static List<String> search(String query) throws IOException {
        return read("/products/_search?q=" + query, "$.hits.hits[*]._source.name");
    }

    private static List<String> read(String path, String values) throws IOException {
        try (InputStream response = URI.create(server.uri + path).toURL().openStream()) {
            return List.copyOf(JsonPath.<Collection<String>>read(response, values));
        }
    }
}
