// SPDX-License-Identifier: Apache-2.0
package dev.fanout.recipes.vector;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.langchain4j.data.embedding.Embedding;
import dev.langchain4j.data.segment.TextSegment;
import dev.langchain4j.model.embedding.EmbeddingModel;
import java.util.Collections;
import java.util.List;
import org.springframework.jdbc.core.JdbcTemplate;

// snippet: recipe-vectors
record ProductVectors(JdbcTemplate jdbc, EmbeddingModel model) implements Projection {
    private record Input(String id, TextSegment segment) {}

    @Override
    public Outcome apply(Event event) {
        return apply(List.of(event)).get(0);
    }

    @Override
    public List<Outcome> apply(List<Event> events) {
        for (Event event : events) {
            String document = event.deleted() ? null : event.payload().json();
            jdbc.update("""
                    insert into product_vector as v (id, version, document) values (?, ?, ?::jsonb)
                    on conflict (id) do update set version = excluded.version, document = excluded.document,
                        embedding = case when excluded.document is not null then v.embedding end,
                        checksum = case when excluded.document is not null then v.checksum end
                    where v.version <= excluded.version
                    """, event.entity().id(), event.gateVersion(), document);
        }
        List<Input> stale = jdbc.query(
                "select id, document ->> 'text' from product_vector where id = any(?) and audited <> document",
                (row, n) -> new Input(row.getString(1), TextSegment.from(row.getString(2))),
                (Object) events.stream().map(event -> event.entity().id()).toArray(String[]::new));
        var texts = stale.stream().map(Input::segment).toList();
        List<Embedding> vectors =
                texts.isEmpty() ? List.of() : model.embedAll(texts).content();
        for (int i = 0; i < stale.size(); i++) {
            String text = texts.get(i).text();
            // Compare the text, so that a paused node cannot store the vector of an older one.
            jdbc.update("""
                    update product_vector set embedding = e, checksum = md5(document ->> 'text' || e::text)
                    from cast(? as vector) e where id = ? and document ->> 'text' = ?
                    """, vectors.get(i).vector(), stale.get(i).id(), text);
        }
        return Collections.nCopies(events.size(), Outcome.applied());
    }

    @Override
    public void reset() {
        jdbc.update("update product_vector set document = null"); // keeps the vectors for the replay
    }

    List<String> find(String question) {
        return jdbc.queryForList(
                """
                select id from product_vector where document is not null and embedding is not null
                order by embedding <=> ?::vector limit 10
                """, String.class, model.embed(question).content().vector());
    }
}
// end
