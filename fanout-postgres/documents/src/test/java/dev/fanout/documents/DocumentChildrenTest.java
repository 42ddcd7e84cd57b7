// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Applied;
import dev.fanout.ChildSpec;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Adds children to a stream that already has documents. */
@FanoutTest
@Tag("long")
class DocumentChildrenTest {

    private static final int DOCUMENTS = 20;
    private static final Documents ITEMS = Documents.of("item")
            .query("select id, to_jsonb(name) as document from item")
            .table("item", "id")
            .installTriggers();

    private final TestDatabase database;

    DocumentChildrenTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void createTable() {
        Node.reset(database);
        database.execute("create table item (id int primary key, name text);"
                + " insert into item select i, 'item' from generate_series(1, " + DOCUMENTS + ") i");
    }

    @Test
    void new_self_gated_children_are_backfilled_once_although_the_log_has_expired() {
        Sink first = new Sink();
        try (Node node = start(ITEMS, b -> b.child("first", c -> c.of("item").selfGated(first)))) {
            assertApplied(node, "first");
            node.applied();
        }
        database.execute(
                "delete from fanout.log l using fanout.stream s where s.no = l.stream and s.name = 'item' and"
                        + " position < (select max(position) from fanout.log where stream = l.stream and partition = l.partition)");
        Sink late = new Sink();
        late.ids.add("existing");
        Sink withoutReset = new Sink();
        UnaryOperator<FanoutBuilder<Connection>> children =
                b -> b.child("first", c -> c.of("item").selfGated(first))
                        .child("late", c -> c.of("item").selfGated(late))
                        .child(
                                "lambda",
                                c -> c.of("item")
                                        .selfGated(event -> withoutReset.apply(event))
                                        .fromBeginning());
        try (Node one = start(ITEMS, children);
                Node two = start(ITEMS, children)) {
            assertThat(two.documents.awaitApplied("late", 1, Node.PATIENCE)).isEqualTo(Applied.APPLIED);
            assertApplied(one, "late");
            assertApplied(two, "lambda");

            assertThat(late.ids.stream().distinct()).hasSize(DOCUMENTS + 1);
            assertThat(withoutReset.ids.stream().distinct()).hasSize(DOCUMENTS);
            assertThat(first.ids).hasSize(DOCUMENTS);
            assertThat(database.text("select max(no) from fanout.rebuild")).isEqualTo("2");
            assertThat(reported(one, "document_child")).isEmpty();
        }
    }

    @Test
    void a_backfill_waits_for_the_process_that_declares_the_child_and_resumes_after_a_restart() {
        try (Node node = start(ITEMS, b -> b)) {
            node.applied();
            try (Fanout<Connection> other = consumer(event -> Outcome.retry(Duration.ofMillis(100)))) {
                assertThat(reported(node, "document_child")).isEqualTo("remote");
                assertThat(node.documents.awaitApplied("remote", Duration.ofMillis(300)))
                        .isEqualTo(Applied.TIMED_OUT);
                other.start();
                Node.eventually(
                        () -> assertThat(reported(node, "document_child")).isEmpty());
            }
            Sink sink = new Sink();
            try (Fanout<Connection> other = consumer(sink)) {
                other.start();
                assertApplied(node, "remote");
                assertThat(sink.ids).hasSize(DOCUMENTS);
            }
        }
    }

    @Test
    void other_late_children_are_reported_until_they_are_rebuilt_or_the_documents_are_republished() {
        try (Node node = start(ITEMS.partialChildren("accepted"), b -> b.stream("copy", s -> s))) {
            node.applied();
            Sink untouched = new Sink();
            List.of(
                            child("plain").projection(new Sink()),
                            child("whole").projection(new Sink()).fromBeginning(),
                            child("accepted").selfGated(untouched),
                            child("queue").queue(),
                            child("forwarder").stream("copy"),
                            ChildSpec.<Connection>named("below").of("copy").selfGated(new Sink()))
                    .forEach(node.fanout.children()::attach);
            assertThat(reported(node, "document_child")).isEqualTo("below, plain, queue");
            assertThat(Node.rows(database, "select kind, remedy from fanout.document_problems")
                            .get("document_child"))
                    .contains(
                            "`fanout rebuild below`, `fanout rebuild plain`",
                            "partialChildren(\"below\", \"plain\", \"queue\")");

            node.fanout.rebuilds().start("plain");
            node.fanout.rebuilds().start("below");
            assertThat(reported(node, "document_child")).isEqualTo("queue");
            assertApplied(node, "accepted");
            assertThat(untouched.ids).isEmpty();

            node.documents.republish();
            node.applied();
            assertThat(reported(node, "document_child")).isEmpty();
        }
    }

    @Test
    void a_child_added_at_run_time_is_backfilled_but_only_reported_after_reattaching() {
        try (Node node = start(ITEMS, b -> b)) {
            node.applied();
            Sink sink = new Sink();
            node.fanout.children().attach(child("sink").selfGated(sink));
            assertApplied(node, "sink");
            assertThat(sink.ids).hasSize(DOCUMENTS);

            node.fanout.children().detach("sink");
            database.execute("delete from item");
            node.applied();
            node.fanout.children().attach("sink");
            assertThat(reported(node, "document_child")).isEqualTo("sink");
        }
    }

    @Test
    void a_node_of_the_previous_deploy_does_not_backfill_a_partial_child() {
        try (Node previous = start(ITEMS, b -> b)) {
            previous.applied();
            Sink sink = new Sink();
            try (Node next = start(
                    ITEMS.partialChildren("tail"),
                    b -> b.child("tail", c -> c.of("item").selfGated(sink)))) {
                assertApplied(previous, "tail");
                assertThat(next.fanout.rebuilds().latest("tail")).isEmpty();
                assertThat(sink.ids).isEmpty();
            }
        }
    }

    /** The starter implies the history for a child that can be rebuilt. */
    @Test
    void a_partial_child_gets_no_implied_history() {
        try (Node previous = start(ITEMS, b -> b)) {
            previous.applied();
        }
        Sink sink = new Sink();
        try (Node next = start(ITEMS.partialChildren("tail"), b -> {
            EngineAccess.of(b).impliedHistory("tail");
            return b.child("tail", c -> c.of("item").selfGated(sink));
        })) {
            assertApplied(next, "tail");
            assertThat(sink.ids).isEmpty();
        }
    }

    @Test
    void a_child_added_during_the_first_backfill_receives_all_documents() {
        try (Node node = start(ITEMS.pageSize(5).refreshRate(10), b -> b)) {
            Node.eventually(() -> assertThat(Node.stored(database)).isNotEmpty());
            Sink sink = new Sink();
            node.fanout.children().attach(child("sink").selfGated(sink));
            assertApplied(node, "sink");
            assertThat(sink.ids.stream().distinct()).hasSize(DOCUMENTS);
        }
    }

    @Test
    void a_rebuild_replaces_a_running_backfill_and_resets_the_store() {
        try (Node node = start(ITEMS, b -> b)) {
            node.applied();
            Sink sink = new Sink();
            sink.needsReset = true;
            node.fanout.children().attach(child("sink").selfGated(sink));
            Node.eventually(() -> assertThat(reported(node, "document_child")).isEmpty());
            assertThat(node.fanout.rebuilds().latest("sink")).isPresent();

            node.fanout.rebuilds().start("sink");
            Node.eventually(() -> assertThat(sink.ids).hasSize(DOCUMENTS));
        }
    }

    @Test
    void accepting_late_children_does_not_cover_the_next_one() {
        try (Node node = start(ITEMS, b -> b)) {
            node.applied();
            node.fanout.children().attach(child("first").queue());
            assertThat(reported(node, "document_child")).isEqualTo("first");

            node.fanout.resolve("document_child", "item");
            assertThat(reported(node, "document_child")).isEmpty();

            node.fanout.children().attach(child("second").queue());
            assertThat(reported(node, "document_child")).isEqualTo("second");
        }
    }

    private Node start(Documents definition, UnaryOperator<FanoutBuilder<Connection>> more) {
        return new Node(database.pool(6), definition, more);
    }

    private Fanout<Connection> consumer(Projection sink) {
        return Fanout.builder(PostgresStore.of(database.pool(4))).stream("item", s -> s.entities("item"))
                .child("remote", c -> c.of("item").selfGated(sink))
                .build();
    }

    private static ChildSpec<Connection> child(String name) {
        return ChildSpec.<Connection>named(name).of("item");
    }

    private static void assertApplied(Node node, String child) {
        assertThat(node.documents.awaitApplied(child, Node.PATIENCE)).isEqualTo(Applied.APPLIED);
    }

    /** Returns the children that a problem names. The wait makes the monitor check at once. */
    private String reported(Node node, String kind) {
        node.applied();
        return Node.rows(database, "select kind, split_part(cause, ': ', 2) from fanout.document_problems")
                .getOrDefault(kind, "");
    }

    private static final class Sink implements Projection {

        final List<String> ids = new CopyOnWriteArrayList<>();
        volatile boolean needsReset;

        @Override
        public Outcome apply(Event event) {
            if (needsReset) {
                return Outcome.retry(Duration.ofMillis(100));
            }
            ids.add(event.entity().id());
            return Outcome.applied();
        }

        @Override
        public void reset() {
            ids.clear();
            needsReset = false;
        }
    }
}
