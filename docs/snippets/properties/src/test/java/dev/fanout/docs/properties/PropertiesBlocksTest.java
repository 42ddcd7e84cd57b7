// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs.properties;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Audit;
import dev.fanout.postgres.AuditQuery;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.transaction.support.TransactionTemplate;

/** Starts an application with each block of properties in the manual, and lets it deliver an event. */
@Tag("long")
@FanoutTest
class PropertiesBlocksTest {

    private static final String TRUST_STORE_PASSWORD = "trusted";

    /** What the blocks expect from their reader's database. */
    private static final String TABLES = """
            create table brand (id int primary key, name text, country_id int);
            create table country (id int primary key, name text);
            create table setting (currency text);
            create table category (id int primary key, parent_id int, name text);
            create table product (id int primary key, name text, brand_id int, category_id int);
            create table product_copy (id int primary key, document jsonb);
            create view product_document as
            select p.id, jsonb_build_object('name', p.name, 'brand', b.name, 'country', c.name) as document
              from product p left join brand b on b.id = p.brand_id left join country c on c.id = b.country_id;
            create view product_search as
            select p.id, jsonb_build_object('category', c.name) as document
              from product p left join category c on c.id = p.category_id
            """;

    /** A block that only changes a feature gets the properties that set it up, by the prefix of its keys. */
    private static final Map<String, Map<String, String>> SET_UP = Map.of(
            "fanout.documents.product.",
            Map.of(
                    "fanout.documents.product.view", "product_document",
                    "fanout.documents.product.install-triggers", "true"),
            "fanout.opensearch.products.",
            Map.of("fanout.opensearch.products.stream", "product", "fanout.streams.product.entities", "product"),
            "fanout.kafka.orders-to-kafka.tombstone-payloads",
            Map.of("fanout.kafka.orders-to-kafka.stream", "order", "fanout.kafka.orders-to-kafka.topic", "orders"),
            "fanout.rate-limits.warehouse.",
            Map.of("fanout.rate-limits.warehouse.rate", "20/s"));

    @TempDir
    static Path files;

    @BeforeAll
    static void createOwnerAndTrustStores(TestDatabase database) throws IOException, GeneralSecurityException {
        database.execute("create role shop_owner login superuser password '" + Shop.OWNER_PASSWORD + "'");

        var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init((KeyStore) null);
        Certificate authority = ((X509TrustManager) trust.getTrustManagers()[0]).getAcceptedIssuers()[0];
        Files.writeString(
                files.resolve("http_ca.crt"),
                "-----BEGIN CERTIFICATE-----\n" + Base64.getMimeEncoder().encodeToString(authority.getEncoded())
                        + "\n-----END CERTIFICATE-----\n");
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        store.setCertificateEntry("ca", authority);
        try (OutputStream file = Files.newOutputStream(files.resolve("ca.p12"))) {
            store.store(file, TRUST_STORE_PASSWORD.toCharArray());
        }
    }

    @AfterAll
    static void dropOwner(TestDatabase database) {
        database.reset();
        database.execute("drop role shop_owner");
    }

    static List<Block> blocks() throws IOException {
        return Block.all("properties");
    }

    @ParameterizedTest
    @MethodSource("blocks")
    void the_application_starts_and_knows_every_key(Block block, TestDatabase database) throws Exception {
        Map<String, String> properties = completed(block);
        database.reset();
        boolean toolMigrates = properties.getOrDefault("fanout.migration", "").matches("flyway|liquibase");
        database.execute(toolMigrates ? "drop schema fanout cascade" : TABLES);

        try (var shop = new Shop(database);
                var context = shop.with(properties)
                        .initializers((GenericApplicationContext starting) -> names(block, "fanout.audits.")
                                .forEach(name -> starting.registerBean(
                                        name, Audit.class, () -> audit(starting.getBean(DataSource.class)))))
                        .run()) {
            assertThat(Keys.faults(block, context)).isEmpty();

            context.getBean(TransactionTemplate.class)
                    .executeWithoutResult(_ -> context.publishEvent(new Shop.Visited("1")));
            assertThat(context.getBean(Shop.Application.class).delivered.await(90, TimeUnit.SECONDS))
                    .as("the handler has received the event")
                    .isTrue();
        }
    }

    private static Map<String, String> completed(Block block) {
        Map<String, String> properties = new HashMap<>();
        block.properties().forEach((key, value) -> properties.put(key, value.replace("file:", "file:" + files + "/")));
        SET_UP.forEach((prefix, missing) -> {
            if (block.text().contains(prefix)) {
                missing.forEach(properties::putIfAbsent);
            }
        });
        names(block, "fanout.streams.")
                .filter(name -> !name.equals("order"))
                .forEach(name -> properties.putIfAbsent("fanout.streams." + name + ".entities", name));
        properties.put("SEARCH_API_KEY", "key");
        properties.put("TRUST_STORE_PASSWORD", TRUST_STORE_PASSWORD);
        return properties;
    }

    /** Returns the names that follow a prefix in the block's keys. */
    private static Stream<String> names(Block block, String prefix) {
        return block.properties().keySet().stream()
                .filter(key -> key.startsWith(prefix))
                .map(key -> key.substring(prefix.length(), key.indexOf('.', prefix.length())))
                .distinct();
    }

    private static Audit audit(DataSource pool) {
        return Audit.defaults()
                .source(AuditQuery.of(pool, "product", "select id, document from product_document")
                        .source())
                .store(AuditQuery.table(pool, "product", "product_copy").store());
    }
}
