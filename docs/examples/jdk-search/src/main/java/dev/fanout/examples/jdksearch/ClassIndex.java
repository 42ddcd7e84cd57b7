// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.jdksearch;

import dev.fanout.Audit;
import dev.fanout.AuditedStore;
import dev.fanout.Codec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.lucene.document.Document;
import org.apache.lucene.document.Field;
import org.apache.lucene.document.StoredField;
import org.apache.lucene.document.StringField;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.index.StoredFields;
import org.apache.lucene.index.Term;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.MatchAllDocsQuery;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.ScoreDoc;
import org.apache.lucene.search.TermInSetQuery;
import org.apache.lucene.search.TermQuery;
import org.apache.lucene.store.ByteBuffersDirectory;
import org.apache.lucene.util.BytesRef;
import org.jspecify.annotations.Nullable;

/**
 * A Lucene index in memory, with one field per member of the JSON document. An index on disk must also store the
 * versions, and commit before {@code apply} returns.
 */
final class ClassIndex implements Projection, AuditedStore, AutoCloseable {

    private final Codec codec = Codec.defaultCodec();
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
            write(id, event.deleted() ? null : event.payload().json(), event.gateVersion());
        }
        return Outcome.applied();
    }

    @Override
    public synchronized void reset() throws IOException {
        writer.deleteAll();
        versions.clear();
    }

    @Override
    public synchronized List<Entry> read(List<Key> keys) throws IOException {
        Map<String, String> contents = new HashMap<>();
        find(new TermInSetQuery(
                        "id", keys.stream().map(key -> new BytesRef(key.id())).toList()))
                .forEach(document -> contents.put(document.get("id"), document.get("json")));
        return keys.stream()
                .map(Key::id)
                .map(id -> new Entry(id, contents.get(id), String.valueOf(versions.getOrDefault(id, 0L))))
                .toList();
    }

    /** Returns all keys at once. A large index would return pages. */
    @Override
    public Audit.Page<Key> keys(@Nullable String position, int limit) throws IOException {
        List<Key> keys = find(MatchAllDocsQuery.INSTANCE).stream()
                .map(document -> new Key(document.get("id"), EntityRef.of("class", document.get("id"))))
                .toList();
        return new Audit.Page<>(keys, null);
    }

    @Override
    public boolean canRepair() {
        return true;
    }

    @Override
    public synchronized boolean repair(Repair repair) throws IOException {
        boolean unchanged = read(List.of(repair.key())).contains(repair.found());
        if (unchanged) {
            write(repair.key().id(), repair.content(), repair.gateVersion());
        }
        return unchanged;
    }

    /** Returns the qualified names of the classes whose field has this value. */
    List<String> search(String field, String value) throws IOException {
        return find(new TermQuery(new Term(field, value))).stream()
                .map(document -> document.get("package") + "." + document.get("name"))
                .toList();
    }

    int size() throws IOException {
        try (DirectoryReader reader = DirectoryReader.open(writer)) {
            return reader.numDocs();
        }
    }

    /** Deletes the classes of this name without an event, as a bug would. */
    void damage(String name) throws IOException {
        writer.deleteDocuments(new Term("name", name));
    }

    @Override
    public void close() throws IOException {
        writer.close();
    }

    private void write(String id, @Nullable String json, long version) throws IOException {
        if (json == null) {
            writer.deleteDocuments(new Term("id", id));
        } else {
            Document document = new Document();
            document.add(new StringField("id", id, Field.Store.YES));
            document.add(new StoredField("json", json));
            Map<?, ?> members = Objects.requireNonNull(codec.decode(json, Map.class));
            members.forEach(
                    (name, value) -> document.add(new StringField(name.toString(), value.toString(), Field.Store.YES)));
            writer.updateDocument(new Term("id", id), document);
        }
        versions.put(id, version);
    }

    private List<Document> find(Query query) throws IOException {
        try (DirectoryReader reader = DirectoryReader.open(writer)) {
            StoredFields fields = reader.storedFields();
            List<Document> documents = new ArrayList<>();
            for (ScoreDoc hit : new IndexSearcher(reader).search(query, Integer.MAX_VALUE).scoreDocs) {
                documents.add(fields.document(hit.doc));
            }
            return documents;
        }
    }
}
