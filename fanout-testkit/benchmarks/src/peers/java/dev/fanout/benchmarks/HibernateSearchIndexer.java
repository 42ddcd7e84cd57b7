// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.benchmarks.Ways.Address;
import jakarta.persistence.CollectionTable;
import jakarta.persistence.Column;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.JoinColumn;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.OneToMany;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.hibernate.SessionFactory;
import org.hibernate.cfg.Configuration;
import org.hibernate.search.mapper.orm.Search;
import org.hibernate.search.mapper.pojo.mapping.definition.annotation.FullTextField;
import org.hibernate.search.mapper.pojo.mapping.definition.annotation.GenericField;
import org.hibernate.search.mapper.pojo.mapping.definition.annotation.Indexed;
import org.hibernate.search.mapper.pojo.mapping.definition.annotation.IndexedEmbedded;
import org.hibernate.search.mapper.pojo.mapping.definition.annotation.KeywordField;
import org.jspecify.annotations.Nullable;

/** Feeds Lucene with Hibernate Search's mass indexer and, optionally, its outbox polling. */
final class HibernateSearchIndexer implements ProductIndexer {

    /** Products per query. The default of 10, with one more query for each product's tags, would be unfair. */
    private static final int BATCH = 500;

    @Entity(name = "brand")
    static class Brand {
        @Id
        int id;

        @KeywordField
        @Column(columnDefinition = "text")
        String name = "";

        @OneToMany(mappedBy = "brand")
        List<Product> products = new ArrayList<>();
    }

    @Entity(name = "product")
    @Indexed(index = INDEX)
    static class Product {
        @Id
        long id;

        @FullTextField
        @Column(columnDefinition = "text")
        String name = "";

        @FullTextField
        @Column(columnDefinition = "text")
        String description = "";

        @GenericField
        int price;

        @IndexedEmbedded
        @ManyToOne
        @JoinColumn(name = "brand_id")
        @Nullable
        Brand brand;

        @KeywordField
        @ElementCollection
        @CollectionTable(name = "product_tag", joinColumns = @JoinColumn(name = "product_id"))
        @Column(name = "tag", columnDefinition = "text")
        List<String> tags = new ArrayList<>();
    }

    private final HikariDataSource pool;
    private final SessionFactory sessions;

    /** With an outbox, the mass indexer first waits for the event processor to pause, so timed backfills have none. */
    HibernateSearchIndexer(Address address, Path root, boolean outbox) {
        pool = Connections.pool(address);
        Configuration configuration = new Configuration()
                .addAnnotatedClass(Brand.class)
                .addAnnotatedClass(Product.class)
                .setProperty("hibernate.default_batch_fetch_size", BATCH)
                .setProperty("hibernate.jdbc.batch_size", BATCH)
                .setProperty("hibernate.search.backend.lucene_version", "LATEST")
                .setProperty("hibernate.search.backend.directory.root", root.toString());
        configuration.getProperties().put("jakarta.persistence.nonJtaDataSource", pool);
        if (outbox) {
            configuration
                    .setProperty("hibernate.hbm2ddl.auto", "update")
                    .setProperty("hibernate.search.coordination.strategy", "outbox-polling")
                    // The default of 100 ms would dominate the latency.
                    .setProperty("hibernate.search.coordination.event_processor.polling_interval", 10);
        }
        sessions = configuration.buildSessionFactory();
    }

    @Override
    public void backfill(int products) {
        Search.mapping(sessions)
                .scope(Product.class)
                .massIndexer()
                .threadsToLoadObjects(Runtime.getRuntime().availableProcessors())
                .batchSizeToLoadObjects(BATCH)
                .idFetchSize(4_096)
                .purgeAllOnStart(false)
                .start()
                .toCompletableFuture()
                .join();
    }

    @Override
    public void setPrice(long product, int price) {
        sessions.inTransaction(session -> session.find(Product.class, product).price = price);
    }

    @Override
    public void close() {
        sessions.close();
        pool.close();
    }
}
