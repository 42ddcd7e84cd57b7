// SPDX-License-Identifier: Apache-2.0
package com.example.store;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.data.annotation.Id;
import org.springframework.data.elasticsearch.annotations.Document;
import org.springframework.data.elasticsearch.annotations.Field;
import org.springframework.data.elasticsearch.annotations.FieldType;
import org.springframework.data.elasticsearch.annotations.Query;
import org.springframework.data.elasticsearch.repository.ElasticsearchRepository;
import org.springframework.data.elasticsearch.repository.config.EnableElasticsearchRepositories;
import org.springframework.data.repository.Repository;

/** An application that declares its index in properties, and reads it through a repository. */
@SpringBootApplication(proxyBeanMethods = false)
@EnableElasticsearchRepositories(considerNestedRepositories = true)
public class Store {

    // snippet: search-repository
    @Document(indexName = "#{@environment.getProperty('fanout.index-prefix', '')}products", createIndex = false)
    public record Product(
            @Id Long id,
            String name,
            String brand,

            @Field(
                    name = "created_at",
                    type = FieldType.Date,
                    pattern = "uuuu-MM-dd'T'HH:mm:ss[.SSSSSS][.SSSSS][.SSSS][.SSS][.SS][.S]XXX")
            Instant createdAt) {}

    public interface Products extends Repository<Product, Long> {
        List<Product> findByName(String name);

        @Query("{\"ids\": {\"values\": [\"?0\"]}}")
        Optional<Product> findById(Long id);
    }
    // end

    /** Spring Data creates this index. */
    @Document(indexName = "#{@environment.getProperty('fanout.index-prefix', '')}offers")
    public record Offer(
            @Id Long id,
            String name,

            @Field(
                    name = "created_at",
                    type = FieldType.Date,
                    pattern = "uuuu-MM-dd'T'HH:mm:ss[.SSSSSS][.SSSSS][.SSSS][.SSS][.SS][.S]XXX")
            Instant createdAt) {}

    public interface Offers extends ElasticsearchRepository<Offer, Long> {
        List<Offer> findByCreatedAtAfter(Instant time);
    }
}
