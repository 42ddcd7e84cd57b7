// SPDX-License-Identifier: Apache-2.0
package com.example.store;

import co.elastic.clients.elasticsearch.ElasticsearchClient;
import co.elastic.clients.elasticsearch.core.search.Hit;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import java.util.List;
import java.util.concurrent.Callable;
import org.springframework.stereotype.Component;

/** Reads all products with Elasticsearch's own client. */
@Component
record TypedSearch(ElasticsearchClient client) implements Callable<List<Store.Product>> {

    @JsonIgnoreProperties(ignoreUnknown = true)
    record Source(Long id, String name, String brand) {}

    @Override
    public List<Store.Product> call() throws Exception {
        return client.search(search -> search.index("products"), Source.class).hits().hits().stream()
                .map(Hit::source)
                .map(source -> new Store.Product(source.id(), source.name(), source.brand(), null))
                .toList();
    }
}
