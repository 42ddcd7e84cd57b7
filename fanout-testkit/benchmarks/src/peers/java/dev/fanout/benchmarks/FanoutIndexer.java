// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.benchmarks.Ways.Address;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.lucene.analysis.standard.StandardAnalyzer;
import org.apache.lucene.document.BinaryDocValuesField;
import org.apache.lucene.document.Document;
import org.apache.lucene.document.Field;
import org.apache.lucene.document.IntPoint;
import org.apache.lucene.document.StringField;
import org.apache.lucene.document.TextField;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.index.Term;
import org.apache.lucene.store.FSDirectory;
import org.apache.lucene.util.BytesRef;
import org.apache.lucene.util.IOUtils;

/** Feeds Lucene from documents, with the fields of {@link HibernateSearchIndexer}. */
final class FanoutIndexer implements ProductIndexer {

    private static final String SET_PRICE = Sql.named("documents-set-price");

    private final ObjectMapper json = new ObjectMapper();
    private final AtomicLong committed = new AtomicLong();
    private final IndexWriter writer;
    private final ProductNode node;

    FanoutIndexer(Address address, Path root) throws IOException {
        writer = new IndexWriter(FSDirectory.open(root.resolve(INDEX)), new IndexWriterConfig(new StandardAnalyzer()));
        node = new ProductNode(address, new Projection() {
            @Override
            public Outcome apply(Event event) throws IOException {
                return apply(List.of(event)).get(0);
            }

            @Override
            public List<Outcome> apply(List<Event> events) throws IOException {
                for (Event event : events) {
                    writer.updateDocument(new Term("id", event.entity().id()), document(event));
                }
                // fanout does not deliver an acknowledged batch again, so the batch must be durable first.
                writer.commit();
                committed.addAndGet(events.size());
                return Collections.nCopies(events.size(), Outcome.applied());
            }
        });
    }

    private Document document(Event event) throws IOException {
        JsonNode product = json.readTree(event.payload().json());
        Document document = new Document();
        document.add(new StringField("id", event.entity().id(), Field.Store.NO));
        document.add(new BinaryDocValuesField("id", new BytesRef(event.entity().id())));
        document.add(new TextField("name", product.path("name").asText(), Field.Store.NO));
        document.add(new TextField("description", product.path("description").asText(), Field.Store.NO));
        document.add(new IntPoint("price", product.path("price").asInt()));
        document.add(new StringField("brand.name", product.path("brand").asText(), Field.Store.NO));
        for (JsonNode tag : product.path("tags")) {
            document.add(new StringField("tags", tag.asText(), Field.Store.NO));
        }
        return document;
    }

    @Override
    public void backfill(int products) {
        node.start();
        Bench.await("the backfill", committed::get, products);
    }

    @Override
    public void setPrice(long product, int price) throws SQLException {
        try (Connection connection = node.connect();
                PreparedStatement update = connection.prepareStatement(SET_PRICE)) {
            update.setInt(1, price);
            update.setLong(2, product);
            update.executeUpdate();
            connection.commit();
        }
    }

    @Override
    public void close() throws IOException {
        node.close();
        IOUtils.close(writer, writer.getDirectory());
    }
}
