// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop;

import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.OnReset;
import jakarta.annotation.PreDestroy;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.lucene.document.Document;
import org.apache.lucene.document.Field.Store;
import org.apache.lucene.document.StringField;
import org.apache.lucene.document.TextField;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.index.Term;
import org.apache.lucene.search.BooleanClause.Occur;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.ScoreDoc;
import org.apache.lucene.store.FSDirectory;
import org.apache.lucene.util.IOUtils;
import org.apache.lucene.util.QueryBuilder;
import org.springframework.beans.factory.annotation.Value;

/** A Lucene index of orders. It is outside the database, so delivery is at least once and the handler is idempotent. */
@FanoutProjection(name = "order-search")
class OrderSearch {

    record Hit(long orderId, String product) {}

    private static final int MAX_HITS = 20;

    private final IndexWriter index;

    OrderSearch(@Value("${shop.index-directory}") String directory) throws IOException {
        index = new IndexWriter(FSDirectory.open(Path.of(directory)), new IndexWriterConfig());
    }

    @OnEvent
    void placed(OrderPlaced order) throws IOException {
        String id = Long.toString(order.orderId());
        // A redelivered event replaces its own document.
        index.updateDocument(
                new Term("id", id),
                List.of(new StringField("id", id, Store.YES), new TextField("product", order.product(), Store.YES)));
        // fanout may checkpoint the event as soon as this method returns, so the write must be durable by then.
        index.commit();
    }

    @OnReset
    void reset() throws IOException {
        index.deleteAll();
        index.commit();
    }

    List<Hit> find(String words) throws IOException {
        Query query = new QueryBuilder(index.getAnalyzer()).createBooleanQuery("product", words, Occur.MUST);
        if (query == null) {
            return new ArrayList<>();
        }
        try (DirectoryReader reader = DirectoryReader.open(index)) {
            List<Hit> hits = new ArrayList<>();
            for (ScoreDoc match : new IndexSearcher(reader).search(query, MAX_HITS).scoreDocs) {
                Document document = reader.storedFields().document(match.doc);
                hits.add(new Hit(Long.parseLong(document.get("id")), document.get("product")));
            }
            return hits;
        }
    }

    @PreDestroy
    void close() throws IOException {
        IOUtils.close(index, index.getDirectory());
    }
}
