// SPDX-License-Identifier: Apache-2.0
package dev.fanout.tutorial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.awaitility.Awaitility.await;

import com.example.support.Applications;
import dev.fanout.Fanout;
import dev.fanout.documents.DocumentStream;
import dev.fanout.documents.Documents;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.spring.boot.internal.FanoutProperties;
import dev.fanout.spring.boot.internal.SinkProperties;
import dev.fanout.spring.boot.internal.UnknownProperties;
import dev.fanout.spring.boot.internal.console.ConsoleProperties;
import dev.fanout.spring.boot.internal.monitoring.HealthProperties;
import dev.fanout.spring.boot.internal.monitoring.MetricsProperties;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.handler.NoUnboundElementsBindHandler;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.PropertiesPropertySource;
import org.springframework.core.env.StandardEnvironment;

/** Checks the properties and queries that are too short for an application of their own. */
@Tag("long")
@FanoutTest
class ShortExamplesTest {

    /** Their SQL needs the reader's tables, an extension or its own transactions. */
    private static final List<String> PAGES_WITH_OWN_SQL_TEST =
            List.of("/add-a-read-model.md", "/documents.md", "/search-by-meaning.md", "/upgrading.md");

    @BeforeEach
    void empty(TestDatabase database) {
        database.reset();
    }

    @Test
    void the_starter_binds_every_property() throws IOException {
        assertThat(blocks("properties")).hasSizeGreaterThan(30).allSatisfy(block -> {
            var properties = new Properties();
            properties.load(new StringReader(block));
            var environment = new StandardEnvironment();
            environment.getPropertySources().addFirst(new PropertiesPropertySource("manual", properties));
            ConfigurationPropertySources.attach(environment);

            UnknownProperties.reject(environment);
            Binder binder = Binder.get(environment);
            binder.bindOrCreate("fanout", FanoutProperties.class);
            binder.bindOrCreate("fanout", SinkProperties.class);
            var strict = new NoUnboundElementsBindHandler(BindHandler.DEFAULT);
            binder.bindOrCreate("fanout.console", Bindable.of(ConsoleProperties.class), strict);
            binder.bindOrCreate("fanout.health", Bindable.of(HealthProperties.class), strict);
            binder.bindOrCreate("fanout.metrics", Bindable.of(MetricsProperties.class), strict);
        });
    }

    /** Runs the blocks of each page in order, in a transaction that it rolls back. */
    @Test
    void the_sql_of_the_reference_and_the_recipes_runs_on_the_schema(TestDatabase database) throws Exception {
        try (var fanout = Fanout.builder(PostgresStore.of(database.pool(2))).stream("assets", s -> s.entities("asset"))
                .build()) {
            fanout.start();
        }
        List<String> scripts = new ArrayList<>();
        for (String page : pages("reference", "recipes")) {
            if (PAGES_WITH_OWN_SQL_TEST.stream().noneMatch(page::endsWith)) {
                scripts.add(String.join(";\n", texts(page, "sql")));
            }
        }

        try (Connection connection = database.connect();
                Statement statement = connection.createStatement()) {
            connection.setAutoCommit(false);
            assertThat(scripts)
                    .filteredOn(script -> !script.isEmpty())
                    .hasSizeGreaterThan(5)
                    .allSatisfy(script -> {
                        try {
                            assertThatCode(() -> statement.execute("create role shop;" + script))
                                    .doesNotThrowAnyException();
                        } finally {
                            connection.rollback();
                        }
                    });
        }
    }

    @Test
    void the_queries_run(TestDatabase database) throws IOException {
        List<String> documents = texts("../reference/documents.md", "sql");
        database.execute("create table brand (id int primary key, name text)");
        database.execute("create table product (id int primary key, name text, brand_id int)");
        database.execute(documents.get(0));
        var builder = Fanout.builder(PostgresStore.of(database.pool(4)));
        DocumentStream products = Documents.of("product")
                .view("product_document")
                .installTriggers()
                .declare(builder);
        try (var fanout = builder.build()) {
            products.open(fanout);
            fanout.start();
            await().atMost(Applications.PATIENCE)
                    .until(() -> database.number("select count(*) from fanout.document_status where backfilled") == 1);
        }

        database.execute(documents.get(1));
        database.execute(Applications.block("reference/monitoring.md", "sql"));
        assertThat(database.column("select reason from fanout.document_refreshes"))
                .contains("request");

        List<String> versions = texts("../reference/upgrading.md", "sql");
        long required = database.number(versions.get(0));
        assertThat(Files.readString(Path.of("../../reference/upgrading.md")))
                .contains("This release requires version " + required + ",");
        assertThat(database.number(versions.get(1))).isGreaterThanOrEqualTo(required);
    }

    @Test
    void the_upgrade_page_creates_the_indexes_that_a_large_table_lacks(TestDatabase database) throws IOException {
        try (var fanout = Fanout.builder(PostgresStore.of(database.pool(2))).build()) {
            fanout.start();
        }
        String definitions = "select indexdef from pg_indexes where schemaname = 'fanout' order by 1";
        List<String> migrated = database.column(definitions);
        List<MatchResult> statements = Pattern.compile("create index concurrently if not exists (\\w+)[^;]+")
                .matcher(Files.readString(Path.of("../../upgrades/older-releases.md")))
                .results()
                .toList();

        for (MatchResult statement : statements) {
            database.execute("drop index fanout." + statement.group(1));
            database.execute(statement.group());
        }

        assertThat(statements).isNotEmpty();
        assertThat(database.column(definitions)).isEqualTo(migrated);
    }

    /** Returns the blocks of a language in the README, the guide, the reference and the recipes. */
    private static List<String> blocks(String language) throws IOException {
        List<String> blocks = new ArrayList<>(texts("../../README.md", language));
        for (String page : pages("guide", "reference", "recipes")) {
            blocks.addAll(texts(page, language));
        }
        return blocks;
    }

    private static List<String> pages(String... folders) throws IOException {
        List<String> pages = new ArrayList<>();
        for (String folder : folders) {
            try (Stream<Path> files = Files.list(Path.of("..", "..", folder))) {
                files.forEach(file -> pages.add("../" + folder + "/" + file.getFileName()));
            }
        }
        return pages;
    }

    private static List<String> texts(String page, String language) throws IOException {
        return Block.of(page).stream()
                .filter(block -> block.language().equals(language))
                .map(Block::text)
                .toList();
    }
}
