// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.Audit;
import dev.fanout.Audits;
import dev.fanout.ChildSpec;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.Inventory;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Queue;
import dev.fanout.StreamSpec;
import dev.fanout.Subscriber;
import dev.fanout.Subscription;
import dev.fanout.postgres.AuditQuery;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A document that leaves a filter is deleted where it was delivered. Item 1 starts public, and item 2 private. */
@FanoutTest
@Tag("long")
class FilteredDocumentsTest {

    private static final Documents ITEMS = Documents.of("item")
            .query("select id, jsonb_build_object('name', name, 'public', public) as document from item")
            .sweepBudget(0)
            .installTriggers();

    private static final Filter PUBLIC =
            Filter.type("item.saved").where("payload.public").equalTo(true);
    private static final String HIDE = "update item set public = false, name = 'secret' where id = 1";
    private static final String EDIT = "update item set name = name || '!'";
    private static final String SHOW = "update item set public = true, name = 'back' where id = 1";
    private static final String DELETE = "delete from item";
    private static final List<String> LIFE = List.of("saved 1 v1", "deleted 1 v2", "saved 1 v4", "deleted 1 v5");

    private final TestDatabase database;

    FilteredDocumentsTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void createTable() {
        Node.reset(database);
        database.execute("create table item (id int primary key, name text, public boolean);"
                + " insert into item values (1, 'open', true), (2, 'secret', false)");
    }

    @Test
    void a_document_that_turns_private_is_deleted_once_and_returns() {
        Sink declarative = new Sink();
        Sink function = new Sink();
        Sink latest = new Sink();
        Sink partial = new Sink();
        try (Node node = start(
                ITEMS.partialChildren("partial"),
                b -> b.child("declarative", c -> c.of("item").filter(PUBLIC).projection(declarative))
                        .child("function", c -> c.of("item").filter("public").projection(function))
                        .child(
                                "latest",
                                c -> c.of("item")
                                        .filter(PUBLIC)
                                        .selfGated(latest)
                                        .latestOnly())
                        .child("partial", c -> c.of("item").filter(PUBLIC).projection(partial)))) {
            live(node, "declarative", "function", "latest", "partial");

            assertThat(List.of(declarative, function, latest))
                    .allSatisfy(sink -> assertThat(sink.log()).isEqualTo(LIFE));
            assertThat(partial.log()).containsExactly("saved 1 v1", "saved 1 v4");
            assertThat(node.problemKinds()).isEmpty();
        }
    }

    @Test
    void a_backlog_and_a_restart_change_nothing() {
        Sink sink = new Sink();
        UnaryOperator<FanoutBuilder<Connection>> child =
                b -> b.child("search", c -> c.of("item").filter(PUBLIC).projection(sink));
        try (Node node = start(ITEMS, child)) {
            change(node, "select 1", "search");
            node.pause(database, "search");
            change(node, HIDE);
            change(node, EDIT);
            change(node, SHOW);
            change(node, HIDE);
            node.fanout.children().resume("search");
            change(node, EDIT, "search");
        }
        try (Node node = start(ITEMS, child)) {
            change(node, EDIT, "search");
            change(node, SHOW, "search");
        }
        try (Node node = start(ITEMS, child)) {
            database.execute(HIDE);
            assertThat(node.documents.awaitApplied("search", 1, Node.PATIENCE)).isEqualTo(Applied.APPLIED);
            assertThat(sink.log())
                    .containsExactly(
                            "saved 1 v1", "deleted 1 v2", "saved 1 v4", "deleted 1 v5", "saved 1 v8", "deleted 1 v9");
            assertThat(node.documents.awaitApplied("search", 2, Node.PATIENCE)).isEqualTo(Applied.FILTERED);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_deletion_that_fails_or_is_parked_is_delivered_as_a_deletion_later(boolean latestOnly) {
        Sink sink = new Sink();
        try (Node node = start(
                ITEMS,
                b -> b.child(
                        "search",
                        c -> (latestOnly ? c.latestOnly() : c)
                                .of("item")
                                .filter(PUBLIC)
                                .selfGated(sink)))) {
            change(node, "select 1", "search");
            sink.refusals.addAll(List.of(Outcome.retry(Duration.ofMillis(10)), Outcome.park("not now")));
            database.execute(HIDE);
            assertThat(node.documents.awaitApplied("search", 1, Node.PATIENCE)).isEqualTo(Applied.PARKED);

            node.fanout.children().requeue("search");

            Node.eventually(() -> assertThat(sink.log()).containsExactly("saved 1 v1", "deleted 1 v2"));
        }
    }

    @Test
    void a_process_without_the_definition_follows_it() {
        Sink mirror = new Sink();
        Sink partial = new Sink();
        try (Fanout<Connection> consumer = Fanout.builder(PostgresStore.of(database.pool(4))).stream(
                        "item", s -> s.entities("item"))
                .child("mirror", c -> c.of("item").filter(PUBLIC).projection(mirror))
                .child("partial", c -> c.of("item").filter(PUBLIC).projection(partial))
                .build()) {
            consumer.start();
            try (Node node = start(ITEMS.partialChildren("partial"), b -> b)) {
                live(node, "mirror", "partial");
            }
            assertThat(mirror.log()).isEqualTo(LIFE);
            assertThat(partial.log()).containsExactly("saved 1 v1", "saved 1 v4");
        }
    }

    @Test
    void ordinary_events_are_only_filtered() throws SQLException {
        Sink sink = new Sink();
        Filter filter = Filter.type("note.saved").where("payload.public").equalTo(true);
        try (Node node = start(
                        ITEMS,
                        b -> b.stream("notes", s -> s.entities("note"))
                                .child(
                                        "notes",
                                        c -> c.of("notes").filter(filter).projection(sink)));
                Connection tx = database.connect()) {
            tx.setAutoCommit(false);
            Append note = Append.to(EntityRef.of("note", "1"));
            node.fanout.append(tx, note.eventJson("note.saved", "{\"public\": true}"));
            node.fanout.append(tx, note.eventJson("note.saved", "{\"public\": false}"));
            node.fanout.append(tx, note.deleted());
            Appended last = node.fanout.append(
                    tx, Append.to(EntityRef.of("note", "2")).eventJson("note.saved", "{\"public\": true}"));
            tx.commit();

            assertThat(node.fanout.awaitApplied("notes", last, Node.PATIENCE)).isEqualTo(Applied.APPLIED);
            assertThat(sink.log()).containsExactly("saved 1 v1", "saved 2 v1");
        }
    }

    /** Above 100 instances, the store finds the holders in another way. */
    @ParameterizedTest
    @ValueSource(ints = {0, 101})
    void each_queue_instance_gets_the_deletions_of_its_own_documents(int others) {
        try (Node node = start(
                ITEMS.partialChildren("partial"),
                b -> b.instanceFilter("public", config -> FilteredDocumentsTest::isPublic)
                        .child("jobs", c -> c.of("item").queue())
                        .child("public", c -> c.of("item").filter("public").queue())
                        .child("partial", c -> c.of("item").queue()))) {
            change(node, "select 1", "jobs", "public", "partial");
            Queue jobs = node.fanout.queue("jobs");
            Filter none = Filter.anyType().where("payload.name").equalTo("none");
            jobs.register(IntStream.rangeClosed(0, others)
                    .mapToObj(i -> InstanceSpec.of("none-" + i).filter(none).fromBeginning())
                    .toList());
            jobs.register(InstanceSpec.of("declarative").filter(PUBLIC).fromBeginning());
            jobs.register(InstanceSpec.of("function").filter("public").fromBeginning());
            jobs.register(InstanceSpec.of("all").fromBeginning());
            node.fanout.queue("public").register(InstanceSpec.of("all").fromBeginning());
            node.fanout
                    .queue("partial")
                    .register(InstanceSpec.of("declarative").filter(PUBLIC).fromBeginning());
            Node.eventually(() -> assertThat(database.number("select count(*) from fanout.queue_behind"))
                    .isZero());

            live(node, "jobs", "public", "partial");
            jobs.register(InstanceSpec.of("late").filter(PUBLIC).fromBeginning());
            node.fanout.queue("public").register(InstanceSpec.of("late").fromBeginning());
            Node.eventually(() -> assertThat(database.number("select count(*) from fanout.queue_behind"))
                    .isZero());

            for (String instance : List.of("declarative", "function", "late")) {
                assertThat(drain(jobs, instance).log()).as(instance).isEqualTo(LIFE);
            }
            assertThat(drain(node.fanout.queue("public"), "all").log()).isEqualTo(LIFE);
            assertThat(drain(node.fanout.queue("public"), "late").log()).isEqualTo(LIFE);
            assertThat(drain(jobs, "none-0").events).isEmpty();
            assertThat(drain(jobs, "all").events).filteredOn(Event::deleted).hasSize(2);
            assertThat(drain(node.fanout.queue("partial"), "declarative").log())
                    .containsExactly("saved 1 v1", "saved 1 v4");
        }
    }

    @Test
    void a_declared_consumer_gets_the_deletion_after_the_log_has_expired_and_its_dead_item_has_no_content() {
        Sink sink = new Sink();
        try (Node node = start(ITEMS, b -> b.child("jobs", c -> c.of("item").queue()))) {
            Queue jobs = node.fanout.queue("jobs");
            jobs.declare(InstanceSpec.of("hook").filter(PUBLIC).fromBeginning());
            jobs.consume(ConsumerSpec.of(item -> sink.apply(item.event())).instance("hook"));
            Node.eventually(() -> assertThat(sink.log()).containsExactly("saved 1 v1"));
            database.execute("delete from fanout.queue_delivered");
            sink.refusals.add(Outcome.park("not now"));

            change(node, HIDE, "jobs");

            Node.eventually(() -> assertThat(jobs.dead("hook", 10))
                    .singleElement()
                    .satisfies(dead -> assertThat(describe(dead.item().event())).isEqualTo("deleted 1 v2")));
            jobs.requeue("hook");
            Node.eventually(() -> assertThat(sink.log()).containsExactly("saved 1 v1", "deleted 1 v2"));
        }
    }

    @Test
    void the_deletion_waits_behind_a_document_for_which_an_instances_function_fails() {
        AtomicBoolean failing = new AtomicBoolean(true);
        try (Node node = start(
                ITEMS,
                b -> b.child("jobs", c -> c.of("item").queue()).instanceFilter("unsure", config -> event -> {
                    if (failing.get()) {
                        throw new IllegalStateException("not now");
                    }
                    return config.json().equals("true");
                }))) {
            Queue jobs = node.fanout.queue("jobs");
            for (boolean accepts : List.of(true, false)) {
                jobs.register(InstanceSpec.of("accepts-" + accepts)
                        .filter(PUBLIC)
                        .filter("unsure")
                        .config(accepts)
                        .fromBeginning());
            }
            Node.eventually(() -> assertThat(database.number("select count(*) from fanout.queue_block"))
                    .isEqualTo(2));
            change(node, HIDE, "jobs");
            Node.eventually(() -> assertThat(database.number("select count(*) from fanout.queue_undecided"))
                    .isEqualTo(4));

            failing.set(false);

            Node.eventually(() -> assertThat(database.number("select count(*) from fanout.queue_block"))
                    .isZero());
            assertThat(drain(jobs, "accepts-true").log()).containsExactly("saved 1 v1", "deleted 1 v2");
            assertThat(drain(jobs, "accepts-false").log()).isEmpty();
        }
    }

    @Test
    void a_child_stream_carries_the_deletion_to_all_its_readers() {
        Sink below = new Sink();
        Sink further = new Sink();
        Sink partial = new Sink();
        Sink subscriber = new Sink();
        try (Node node = start(
                ITEMS.partialChildren("partial"),
                b -> b.stream("open", s -> s.partitioner(StreamSpec.Partitioner.TENANT)).stream("copy", s -> s)
                        .child("opener", c -> c.of("item").filter("public").stream("open"))
                        .child("copier", c -> c.of("open").stream("copy"))
                        .child("below", c -> c.of("open").projection(below))
                        .child("partial", c -> c.of("open").projection(partial))
                        .child("further", c -> c.of("copy").projection(further))
                        .child("jobs", c -> c.of("copy").queue()))) {
            change(node, "select 1", "further");
            Queue jobs = node.fanout.queue("jobs");
            jobs.register(InstanceSpec.of("early").fromBeginning());
            try (Subscription subscription = node.fanout.subscribe("open", Filter.anyType(), subscriber)) {
                live(node, "below", "partial", "further", "jobs");
                Node.eventually(() ->
                        assertThat(subscriber.log()).as(subscription.token()).isEqualTo(LIFE.subList(1, 4)));
            }
            jobs.register(InstanceSpec.of("late").fromBeginning());
            Node.eventually(() -> assertThat(database.number("select count(*) from fanout.queue_behind"))
                    .isZero());

            assertThat(List.of(below, further, drain(jobs, "early"), drain(jobs, "late")))
                    .allSatisfy(sink -> assertThat(sink.log()).isEqualTo(LIFE));
            assertThat(partial.log()).containsExactly("saved 1 v1", "saved 1 v4", "deleted 1 v5");
            assertThat(node.fanout.readTenant("open", EntityRef.DEFAULT_TENANT, 0))
                    .map(FilteredDocumentsTest::describe)
                    .isEqualTo(LIFE);
        }
    }

    @Test
    void a_child_stream_deletes_what_only_a_rebuild_below_it_has_delivered() {
        try (Node node = start(ITEMS, b -> b)) {
            node.applied();
        }
        Sink below = new Sink();
        try (Node node = start(
                ITEMS,
                b -> b.stream("open", s -> s)
                        .child("opener", c -> c.of("item").filter(PUBLIC).stream("open"))
                        .child("below", c -> c.of("open").projection(below)))) {
            rebuild(node, "below");
            change(node, HIDE, "below");
            change(node, EDIT, "below");

            assertThat(below.log()).containsExactly("saved 1 v1", "deleted 1 v2");
        }
    }

    @Test
    void a_rebuild_and_an_audit_leave_out_a_private_document() {
        Audit audit = Audit.defaults()
                .grace(Duration.ofMillis(100))
                .rowsPerSecond(100_000)
                .store(AuditQuery.table(database.pool(2), "item", "store").store());
        try (Node node =
                new Node(database.pool(8), ITEMS, b -> b, c -> c.filter(PUBLIC).audit(audit)).settled()) {
            change(node, HIDE);
            assertThat(Node.stored(database)).isEmpty();
            assertThat(findings(node)).isEmpty();

            rebuild(node, "store");
            assertThat(Node.stored(database)).isEmpty();
            assertThat(findings(node)).isEmpty();
        }
    }

    /** A partial child keeps stale documents as 0.12 did, so a restart without that setting stands for the upgrade. */
    @Test
    void documents_that_left_the_filter_before_the_upgrade_are_removed_by_an_audit_a_rebuild_or_republishing() {
        database.execute("insert into item values (3, 'gone', true)");
        Sink rebuilt = new Sink();
        Sink republished = new Sink();
        UnaryOperator<FanoutBuilder<Connection>> children =
                b -> b.child("rebuilt", c -> c.of("item").filter(PUBLIC).projection(rebuilt))
                        .child("republished", c -> c.of("item").filter(PUBLIC).projection(republished));
        Audit audit = Audit.defaults()
                .grace(Duration.ofMillis(100))
                .rowsPerSecond(100_000)
                .store(AuditQuery.table(database.pool(2), "item", "store").store());
        UnaryOperator<ChildSpec<Connection>> store = c -> c.filter(PUBLIC).audit(audit);
        try (Node node = new Node(
                        database.pool(8), ITEMS.partialChildren("store", "rebuilt", "republished"), children, store)
                .settled()) {
            change(node, HIDE + "; delete from item where id = 3", "rebuilt", "republished");
            assertThat(Node.stored(database)).containsOnlyKeys("1", "3");
            assertThat(findings(node)).isEmpty();
        }
        database.execute("update fanout.document_definition set partial_children = null");
        try (Node node = new Node(database.pool(8), ITEMS, children, store).settled()) {
            Node.eventually(() -> assertThat(findings(node)).containsExactlyInAnyOrder("EXCESS 1", "EXCESS 3"));
            awaitPass(node, node.fanout.audits().repair("store", 2));
            assertThat(Node.stored(database)).isEmpty();

            rebuild(node, "rebuilt");
            assertThat(rebuilt.log()).contains("deleted 1 v2", "deleted 3 v2").noneMatch(line -> line.contains(" 2 "));

            node.documents.republish();
            change(node, "select 1", "republished");
            assertThat(republished.log()).contains("deleted 1 v3").noneMatch(line -> line.contains(" 2 "));
        }
    }

    @Test
    void only_a_child_that_was_attached_before_gets_a_deletion_without_a_gate() {
        Sink again = new Sink();
        Sink late = new Sink();
        ChildSpec<Connection> first =
                ChildSpec.<Connection>named("again").of("item").filter(PUBLIC).projection(again);
        try (Node node = start(ITEMS, b -> b.child("again", c -> first))) {
            change(node, "select 1", "again");
            node.fanout.children().detach("again");
            node.fanout.children().attach(first);
            node.fanout
                    .children()
                    .attach(ChildSpec.<Connection>named("late")
                            .of("item")
                            .filter(PUBLIC)
                            .projection(late));

            change(node, HIDE, "again", "late");

            assertThat(again.log()).containsExactly("saved 1 v1", "deleted 1 v2");
            assertThat(late.log()).isEmpty();
        }
    }

    @Test
    void a_filter_for_deletions_alone_gets_none_for_a_live_document() {
        Sink purge = new Sink();
        Filter deletions = Filter.type("item.deleted");
        ChildSpec<Connection> spec = ChildSpec.<Connection>named("purge")
                .of("item")
                .filter(deletions)
                .projection(purge);
        try (Node node = start(
                ITEMS,
                b -> b.child("purge", c -> spec)
                        .child("jobs", c -> c.of("item").queue())
                        .child("purges", c -> c.of("item").filter(deletions).queue()))) {
            change(node, "select 1", "purge", "jobs", "purges");
            node.fanout.children().detach("purge");
            node.fanout.children().attach(spec);
            Queue jobs = node.fanout.queue("jobs");
            Queue purges = node.fanout.queue("purges");
            jobs.register(InstanceSpec.of("hook").filter(deletions));
            purges.register(InstanceSpec.of("hook"));
            // A receipt makes the store answer as it does after a history window has pruned the document.
            database.execute("insert into fanout.queue_receipt (instance, entity_no, tenant)"
                    + " select i.no, e.no, e.tenant from fanout.queue_instance i join fanout.entity e using (tenant)");

            change(node, EDIT, "purge", "jobs", "purges");
            change(node, "delete from item where id = 1", "purge", "jobs", "purges");

            assertThat(List.of(purge, drain(jobs, "hook"), drain(purges, "hook")))
                    .allSatisfy(sink -> assertThat(sink.log()).containsExactly("deleted 1 v3"));
        }
    }

    @Test
    void a_verification_expects_the_deletion() throws Exception {
        Sink sink = new Sink();
        Map<EntityRef, Long> held = new ConcurrentHashMap<>();
        Inventory inventory = new Inventory() {
            @Override
            public Map<EntityRef, Long> held(Collection<EntityRef> entities) {
                return held;
            }

            @Override
            public void reapply(Event event) {
                sink.apply(event);
            }

            @Override
            public void remove(EntityRef entity) {
                held.remove(entity);
            }
        };
        try (Node node = start(
                ITEMS, b -> b.child("search", c -> c.of("item").filter(PUBLIC).projection(new Sink())))) {
            change(node, "select 1", "search");
            change(node, HIDE, "search");
            assertThat(node.fanout.children().verify("search", inventory, "").mismatches())
                    .isEmpty();

            held.put(EntityRef.of("item", "1"), 1L);
            node.fanout
                    .children()
                    .repair(
                            "search",
                            inventory,
                            node.fanout
                                    .children()
                                    .verify("search", inventory, "")
                                    .mismatches()
                                    .get(0));

            assertThat(sink.log()).containsExactly("deleted 1 v2");
        }
    }

    private Node start(Documents definition, UnaryOperator<FanoutBuilder<Connection>> more) {
        return new Node(
                database.pool(8), definition, b -> more.apply(b.filter("public", FilteredDocumentsTest::isPublic)));
    }

    /** Throws for a deletion, like most filters that read the payload. */
    private static boolean isPublic(Event event) {
        return Boolean.TRUE.equals(event.payload().as(Map.class).get("public"));
    }

    private void live(Node node, String... children) {
        for (String change : List.of("select 1", HIDE, EDIT, SHOW, DELETE)) {
            change(node, change, children);
        }
    }

    private void change(Node node, String statement, String... children) {
        database.execute(statement);
        node.applied();
        for (String child : children) {
            assertThat(node.documents.awaitApplied(child, Node.PATIENCE))
                    .as(child)
                    .isEqualTo(Applied.APPLIED);
        }
    }

    private static void rebuild(Node node, String child) {
        node.fanout.rebuilds().start(child);
        node.fanout.rebuilds().await(child, Node.PATIENCE, progress -> {});
    }

    private static List<String> findings(Node node) {
        Node.eventually(() -> assertThat(node.fanout.audits().find("store")).isPresent());
        awaitPass(node, node.fanout.audits().run("store"));
        return node.fanout.audits().findings("store", 100).stream()
                .map(finding -> finding.kind() + " " + finding.key())
                .toList();
    }

    private static void awaitPass(Node node, long pass) {
        Node.eventually(() -> assertThat(node.fanout
                        .audits()
                        .find("store")
                        .orElseThrow()
                        .lastPass()
                        .map(Audits.Pass::number)
                        .orElse(0L))
                .isGreaterThanOrEqualTo(pass));
    }

    private static Sink drain(Queue queue, String instance) {
        Sink sink = new Sink();
        List<Queue.Item> items;
        do {
            items = queue.claim(instance, 10, Node.PATIENCE);
            items.forEach(item -> sink.apply(item.event()));
            queue.acknowledge(items);
        } while (!items.isEmpty());
        return sink;
    }

    /** Also checks that a deletion has the usual form, and that nothing private arrives. */
    private static String describe(Event event) {
        String kind = event.deleted() ? "deleted" : "saved";
        assertThat(event.type()).isEqualTo(event.entity().type() + "." + kind);
        assertThat(event.payload().json()).matches(event.deleted() ? "null" : ".*\"public\": ?true.*");
        return kind + " " + event.entity().id() + " v" + event.version();
    }

    /** Records its events. Its reset empties nothing, like that of a broker's sink. */
    private static final class Sink implements Projection, Subscriber {

        final List<Event> events = new CopyOnWriteArrayList<>();
        final List<Outcome> refusals = new CopyOnWriteArrayList<>();

        @Override
        public Outcome apply(Event event) {
            if (!refusals.isEmpty()) {
                return refusals.remove(0);
            }
            events.add(event);
            return Outcome.applied();
        }

        @Override
        public void reset() {}

        @Override
        public void onEvent(Event event, String token) {
            events.add(event);
        }

        @Override
        public void onGap(Gap gap, String token) {}

        List<String> log() {
            return events.stream().map(FilteredDocumentsTest::describe).toList();
        }
    }
}
