// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.jdksearch;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.apache.lucene.document.Document;
import org.apache.lucene.document.Field;
import org.apache.lucene.document.StringField;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.index.Term;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.TermQuery;
import org.apache.lucene.store.ByteBuffersDirectory;

/**
 * A Lucene index in memory, with one field per member of the JSON document. An index on disk must also store the
 * versions, and commit before {@code apply} returns.
 */
final class ClassIndex implements Projection, AutoCloseable {

    private final IndexWriter writer;

    /** Includes deleted documents, so that a late write cannot bring one back. */
    private final Map<String, Long> versions = new HashMap<>();

    ClassIndex() throws IOException {
        writer = new IndexWriter(new ByteBuffersDirectory(), new IndexWriterConfig());
    }

    @Override
    public synchronized Outcome apply(Event event) throws IOException {
        String id = event.entity().id();
        if (event.gateVersion() > versions.getOrDefault(id, 0L)) {
            if (event.deleted()) {
                writer.deleteDocuments(new Term("id", id));
            } else {
                writer.updateDocument(new Term("id", id), document(event));
            }
            versions.put(id, event.gateVersion());
        }
        return Outcome.applied();
    }

    @Override
    public synchronized void reset() throws IOException {
        writer.deleteAll();
        versions.clear();
    }

    /** Returns the number of classes whose field has this value, and the first of them. */
    String search(String field, String value) throws IOException {
        try (DirectoryReader reader = DirectoryReader.open(writer)) {
            IndexSearcher searcher = new IndexSearcher(reader);
            Query query = new TermQuery(new Term(field, value));
            int count = searcher.count(query);
            if (count == 0) {
                return "0 found";
            }
            Document first = searcher.storedFields().document(searcher.search(query, 1).scoreDocs[0].doc);
            return count + " found: " + first.get("module") + "/" + first.get("package") + "." + first.get("name")
                    + (count > 1 ? ", ..." : "");
        }
    }

    @Override
    public void close() throws IOException {
        writer.close();
    }

    private static Document document(Event event) {
        Document document = new Document();
        document.add(new StringField("id", event.entity().id(), Field.Store.NO));
        Map<?, ?> json = Objects.requireNonNull(event.payload().as(Map.class));
        json.forEach(
                (name, value) -> document.add(new StringField(name.toString(), value.toString(), Field.Store.YES)));
        return document;
    }
}
