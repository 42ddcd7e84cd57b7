// SPDX-License-Identifier: Apache-2.0
package dev.fanout.recipes.vector;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.fanout.Applied;
import dev.fanout.Audit;
import dev.fanout.Audits;
import dev.fanout.Codec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.OutageException;
import dev.fanout.Payload;
import dev.fanout.Rate;
import dev.fanout.documents.DocumentStream;
import dev.fanout.documents.Documents;
import dev.fanout.postgres.AuditQuery;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TestDatabase;
import dev.langchain4j.data.segment.TextSegment;
import dev.langchain4j.model.embedding.EmbeddingModel;
import dev.langchain4j.model.embedding.onnx.allminilml6v2q.AllMiniLmL6V2QuantizedEmbeddingModel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.springframework.jdbc.core.JdbcTemplate;

/** Runs the page's SQL and Java on pgvector, with a real model. The tests share one engine. */
@Tag("long")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class SemanticSearchRecipeTest {

    private static final Path PAGE = Path.of("../../recipes/search-by-meaning.md");
    private static final Path BIN = Path.of(System.getProperty("fanout.pgvector.bin", "/opt/fanout-test/pgvector/bin"));
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final String CHILD = "product-vectors";
    private static final String PRODUCTS = """
            insert into product values
                (1, 'Umbrella', 'Folding waterproof canopy', 20), (2, 'Espresso machine', 'Brews at 15 bar', 300),
                (3, 'Sneakers', 'Cushioned running shoes', 90), (4, 'Guitar', 'Six steel strings', 250),
                (5, 'Tent', 'Sleeps two', 150), (6, null, null, null)
            """;

    private final List<List<String>> modelCalls = new CopyOnWriteArrayList<>();
    private final AtomicReference<Runnable> beforeNextModelCall = new AtomicReference<>(() -> {});
    private EmbeddedPostgres server;
    private TestDatabase database;
    private EmbeddingModel uncountedModel;
    private ProductVectors vectors;
    private DocumentStream products;
    private Fanout<Connection> fanout;

    @BeforeAll
    void startOnExistingProducts() throws IOException {
        String missing =
                "PostgreSQL with pgvector is not in " + BIN + ": run .ci/install-packages, or set fanout.pgvector.bin";
        assumeTrue(Files.isDirectory(BIN) || "true".equals(System.getenv("CI")), missing);
        assertThat(BIN).as(missing).isDirectory();
        server = EmbeddedPostgres.builder().binaries(BIN).start();
        database = server.createDatabase();
        database.execute(codeAfter("```sql"));
        database.execute(PRODUCTS);
        // snippet: recipe-vectors-model
        System.setProperty("ai.djl.offline", "true"); // turns off the tokenizer's telemetry and downloads
        System.setProperty("RUST_FLAVOR", "cpu"); // uses the bundled tokenizer, also on a machine with a GPU
        EmbeddingModel model = new AllMiniLmL6V2QuantizedEmbeddingModel();
        // end
        uncountedModel = model;
        start(database.pool(10), segments -> {
            beforeNextModelCall.getAndSet(() -> {}).run();
            modelCalls.add(segments.stream().map(TextSegment::text).toList());
            return model.embedAll(segments);
        });
        awaitDelivery();
        assertThat(embeddedTexts()).hasSize(6);
        await().atMost(TIMEOUT).until(() -> fanout.audits().find(CHILD).isPresent());
    }

    private void start(DataSource dataSource, EmbeddingModel model) {
        // snippet: recipe-vectors-start
        var vectors = new ProductVectors(new JdbcTemplate(dataSource), model);
        var table = AuditQuery.table(dataSource, "product", "product_vector").documentColumn("audited");
        var store = table.versionColumn("version").store();
        var audit = Audit.defaults().store(store).grace(Duration.ofMillis(500));
        var builder = Fanout.builder(PostgresStore.of(dataSource));
        var definition = Documents.of("product").view("product_document");
        var products = definition.installTriggers().declare(builder);
        var limit = Rate.perSecond(100);
        builder.child(
                "product-vectors",
                c -> c.of("product").selfGated(vectors).latestOnly().rate(limit).audit(audit));
        var fanout = builder.build();
        products.open(fanout);
        fanout.start();
        // end
        this.vectors = vectors;
        this.products = products;
        this.fanout = fanout;
    }

    @BeforeEach
    void restoreProducts() {
        change("delete from product; " + PRODUCTS);
        modelCalls.clear();
    }

    @AfterAll
    void stop() throws Exception {
        for (AutoCloseable resource : new AutoCloseable[] {fanout, database, server}) {
            if (resource != null) {
                resource.close();
            }
        }
    }

    @Test
    void the_sql_and_java_have_fewer_than_80_lines() throws IOException {
        assertThat(codeAfter("(?:```sql|<!-- snippet: \\S+ -->\n```java)").lines())
                .hasSizeLessThan(80);
    }

    @Test
    void search_finds_products_that_share_no_word_with_the_question() {
        assertThat(vectors.find("protection from rain")).startsWith("1");
        assertThat(vectors.find("morning coffee")).startsWith("2");
        assertThat(vectors.find("musical instrument")).startsWith("4");
    }

    @Test
    void only_a_changed_text_calls_the_model() {
        change("update product set price = 7");
        assertThat(database.number("select count(*) from product_vector where document ->> 'price' = '7'"))
                .isEqualTo(6);
        assertThat(modelCalls).isEmpty();

        change("update product set name = 'Kibble', description = 'For puppies' where id = 5");
        assertThat(embeddedTexts()).containsExactly("Kibble. For puppies");
        assertThat(vectors.find("dog food")).startsWith("5");
    }

    @Test
    @Order(Integer.MAX_VALUE) // The rebuild would replay these products under the rate limit.
    void a_bulk_insert_is_embedded_in_batches_under_the_rate_limit() {
        long start = System.nanoTime();
        change("insert into product select n, 'Bolt ' || n from generate_series(101, 300) n");

        assertThat(embeddedTexts()).hasSize(200).doesNotHaveDuplicates();
        assertThat(modelCalls).hasSizeLessThan(200).allMatch(batch -> batch.size() <= 20);
        // A burst has at most two reservations of 20 events. A slow machine only takes longer.
        assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThan(Duration.ofMillis(1_500));
    }

    @Test
    void a_deletion_removes_the_vector_and_survives_a_late_write() {
        Event saved = lastEvent("1");
        change("delete from product where id = 1");
        vectors.apply(saved);

        assertThat(modelCalls).isEmpty();
        assertThat(database.number(
                        "select num_nonnulls(document, embedding, checksum) from product_vector where id = '1'"))
                .isZero();
        assertThat(vectors.find("umbrella")).containsExactlyInAnyOrder("2", "3", "4", "5", "6");
    }

    @Test
    void redelivered_events_change_nothing_and_do_not_call_the_model() {
        Event older = lastEvent("1");
        change("update product set name = 'Parasol' where id = 1");
        List<String> before = rows();
        modelCalls.clear();

        vectors.apply(List.of(older, lastEvent("1"), lastEvent("2")));
        vectors.apply(older);

        assertThat(rows()).isEqualTo(before);
        assertThat(modelCalls).isEmpty();
    }

    @Test
    void the_retry_after_a_model_outage_stores_the_vector() {
        beforeNextModelCall.set(() -> {
            throw new OutageException("the model is down", null);
        });
        change("update product set name = 'Cabin' where id = 5");

        assertThat(embeddedTexts()).containsExactly("Cabin. Sleeps two");
        assertVector("5", "Cabin. Sleeps two");
    }

    @Test
    void a_paused_node_does_not_overwrite_the_vector_of_a_newer_text() {
        database.execute("update product_vector set embedding = null where id = '5'");
        var paused = new ProductVectors(vectors.jdbc(), segments -> {
            change("update product set name = 'Cabin' where id = 5");
            return uncountedModel.embedAll(segments);
        });

        paused.apply(lastEvent("5"));

        assertVector("5", "Cabin. Sleeps two");
    }

    @Test
    void a_rebuild_embeds_only_the_products_that_lack_a_vector() throws Exception {
        change("update product set name = 'Parasol' where id = 1; delete from product where id = 3");
        List<String> before = rows();
        modelCalls.clear();
        database.execute("update product_vector set checksum = null where id = '1'");
        database.execute("insert into product_vector values ('98', 1, '{}')");

        fanout.rebuilds().start(CHILD);
        assertThat(fanout.rebuilds().await(CHILD, TIMEOUT, progress -> {})).isPresent();
        awaitDelivery();

        assertThat(rows()).isEqualTo(before);
        assertThat(embeddedTexts()).containsExactly("Parasol. Folding waterproof canopy");
    }

    @Test
    void an_audit_finds_damage_without_the_model_and_a_repair_restores_the_vectors() {
        assertThat(awaitPass(fanout.audits().run(CHILD)).findings()).isZero();
        List<String> before = rows();
        database.execute("""
                delete from product_vector where id = '1';
                update product_vector set embedding = null where id = '2';
                update product_vector set embedding = array_fill(1, array[384]) where id = '3';
                update product_vector set document = document || '{"text": "Banjo"}' where id = '4';
                update product_vector set document = document || '{"price": 0}', version = version + 9 where id = '5';
                insert into product_vector values ('99', 1, '{}')
                """);

        awaitPass(fanout.audits().run(CHILD));
        assertThat(fanout.audits().findings(CHILD, 10))
                .extracting(Audits.Finding::key)
                .containsExactlyInAnyOrder("1", "2", "3", "4", "5", "99");
        assertThat(modelCalls).isEmpty();

        Audits.Summary repaired = awaitPass(fanout.audits().repair(CHILD, 10));
        assertThat(repaired.findings()).as("%s", repaired).isZero();
        assertThat(rows()).isEqualTo(before);
        assertThat(embeddedTexts())
                .containsExactlyInAnyOrder(
                        "Umbrella. Folding waterproof canopy",
                        "Espresso machine. Brews at 15 bar",
                        "Sneakers. Cushioned running shoes");
    }

    private void change(String sql) {
        database.execute(sql);
        awaitDelivery();
    }

    private void awaitDelivery() {
        assertThat(products.awaitApplied(CHILD, TIMEOUT)).isEqualTo(Applied.APPLIED);
    }

    private Audits.Summary awaitPass(long number) {
        return await().atMost(TIMEOUT)
                .until(
                        () -> fanout.audits().find(CHILD).orElseThrow(),
                        audit -> audit.lastPass()
                                .filter(pass -> pass.number() >= number)
                                .isPresent());
    }

    private List<String> embeddedTexts() {
        return modelCalls.stream().flatMap(List::stream).toList();
    }

    private List<String> rows() {
        return database.column("""
                select (id, version, audited, md5(embedding::text))::text from product_vector
                where document is not null order by id
                """);
    }

    private void assertVector(String id, String text) {
        assertThat(database.text("select embedding::text from product_vector where id = ?", id))
                .isEqualTo(database.text(
                        "select ?::vector::text",
                        uncountedModel.embed(text).content().vector()));
    }

    /** Reconstructs the event that wrote a row. */
    private Event lastEvent(String id) {
        long gateVersion = database.number("select version from product_vector where id = ?", id);
        String document = database.text("select document::text from product_vector where id = ?", id);
        return new Event(
                UUID.randomUUID(),
                EntityRef.of("product", id),
                Event.versionOf(gateVersion),
                "product.saved",
                Payload.of(document, Codec.defaultCodec()),
                Map.of(),
                Instant.EPOCH,
                false,
                (int) (gateVersion >>> 48),
                0,
                false);
    }

    /** Joins the page's code blocks whose opening matches a regular expression. */
    private static String codeAfter(String opening) throws IOException {
        return Pattern.compile("(?s)" + opening + "\n(.*?)```")
                .matcher(Files.readString(PAGE))
                .results()
                .map(block -> block.group(1))
                .collect(Collectors.joining());
    }
}
