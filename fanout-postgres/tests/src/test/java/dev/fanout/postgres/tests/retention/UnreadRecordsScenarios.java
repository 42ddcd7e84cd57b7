// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.retention;

import static dev.fanout.postgres.tests.kit.Engines.BRISK;
import static dev.fanout.postgres.tests.kit.Engines.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.ConsumerSpec;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.HistoryPolicy;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Settings;
import dev.fanout.Status;
import dev.fanout.Status.Problem;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests that the log keeps unread records beyond its retention, unless a child declares dropBehind. Each store has a subclass. */
abstract class UnreadRecordsScenarios<T> {

    static final Duration EIGHT_DAYS = Duration.ofDays(8);

    /** Retention runs every 60 reconcile intervals. */
    private static final Settings SETTINGS =
            BRISK.reconcileInterval(Duration.ofMillis(5)).leaseLength(Duration.ofSeconds(60));

    private static final List<String> TWENTY = orders(0, 20);

    private final Recorder mail = new Recorder();
    private final List<Fanout<T>> engines = new ArrayList<>();
    private Storage<T> store;

    abstract Storage<T> connect();

    /** Makes all records {@link #EIGHT_DAYS} older. */
    abstract void age(Layout layout);

    private static final class Recorder implements Projection {
        final List<String> ids = new CopyOnWriteArrayList<>();

        @Override
        public Outcome apply(Event event) {
            ids.add(event.entity().id());
            return Outcome.applied();
        }

        @Override
        public void reset() {
            ids.clear();
        }
    }

    @AfterEach
    void closeEngines() {
        engines.forEach(Fanout::close);
    }

    @Test
    void a_child_that_is_paused_for_eight_days_receives_every_event() throws Exception {
        deliverOneEvent();
        Fanout<T> node = restart(withMail(child -> child), "mail");
        append(node, TWENTY);
        passEightDays(node);

        assertThat(first("orders", 0)).as("the read record has expired").isEqualTo(1);
        assertThat(kinds(node)).doesNotContain("retention_near", "lost_records");
        Problem held = held(node);
        assertThat(held.severity()).isEqualTo(Status.Severity.WARNING);
        assertThat(held.summary()).contains("mail keeps 20 unread records of stream orders");
        assertThat(held.remedy()).contains("fanout resume mail", "fanout detach mail", "dropBehind");

        Fanout<T> next = restart(withMail(child -> child));
        next.children().resume("mail");

        eventually(() -> assertThat(mail.ids).hasSize(21).endsWith("read", TWENTY.toArray(String[]::new)));
        eventually(() -> assertThat(first("orders", 0)).isEqualTo(20));
        eventually(() -> assertThat(kinds(next)).isEmpty());
    }

    @Test
    void records_that_were_read_and_removed_since_the_status_are_no_loss() throws Exception {
        Fanout<T> node = start(withMail(child -> child), "mail");
        append(node, TWENTY);
        passEightDays(node);
        Status behind = node.status();

        node.children().resume("mail");
        eventually(() -> assertThat(first("orders", 0)).isEqualTo(19));

        assertThat(node.inspect().problems(behind)).map(Problem::kind).doesNotContain("lost_records");
    }

    @Test
    void a_child_with_drop_behind_loses_the_expired_events_and_counts_them() throws Exception {
        Fanout<T> node = start(withMail(ChildSpec::dropBehind), "mail");
        append(node, TWENTY);
        passEightDays(node);

        assertThat(kinds(node)).contains("retention_near", "lost_records").doesNotContain("log_held");
        node.children().resume("mail");

        eventually(() -> assertThat(lost(node)).isEqualTo(19));
        eventually(() -> assertThat(mail.ids).containsExactly("order-19"));
        eventually(() -> assertThat(node.inspect().problems(node.status()))
                .map(problem -> problem.severity() + " " + problem.kind())
                .containsExactly("WARNING lost_records"));
        assertThat(node.status().isHealthy()).isTrue();
    }

    @Test
    void the_remedy_for_a_loss_needs_no_reset() throws Exception {
        Fanout<T> node = start(
                shop().child("clicks", child -> child.of("orders").dropBehind().projection(event -> Outcome.applied())),
                "clicks");
        append(node, TWENTY);
        passEightDays(node);

        assertThat(remedy(node, "lost_records"))
                .contains("fanout resume clicks", "fanout resolve lost_records clicks")
                .doesNotContain("rebuild");
        node.children().resume("clicks");
        eventually(() -> assertThat(lost(node)).isEqualTo(19));
        node.resolve("lost_records", "clicks");
        eventually(() -> assertThat(kinds(node)).isEmpty());
    }

    @Test
    void a_child_with_drop_behind_loses_nothing_that_another_child_holds() throws Exception {
        Fanout<T> node = start(
                withMail(ChildSpec::dropBehind)
                        .child("invoices", child -> child.of("orders").projection(new Recorder())),
                "mail",
                "invoices");
        append(node, TWENTY);
        passEightDays(node);

        assertThat(held(node).subject()).isEqualTo("invoices");
        restart(withMail(ChildSpec::dropBehind)).children().resume("mail");
        eventually(() -> assertThat(mail.ids).isEqualTo(TWENTY));
    }

    @Test
    void a_removed_child_holds_the_log_until_it_is_detached() throws Exception {
        UnaryOperator<ChildSpec<T>> tags = child -> child.of("orders").projection(new Recorder());
        start(withMail(child -> child).child("tags", tags)).close();
        Fanout<T> node = start(shop().child("tags", tags));
        append(node, TWENTY);
        passEightDays(node);

        assertThat(first("orders", 0)).isZero();
        assertThat(held(node).remedy()).contains("fanout detach mail");
        assertThat(remedy(node, "unowned")).contains("fanout detach mail").doesNotContain("fanout detach tags");

        node.children().detach("mail");
        eventually(() -> assertThat(first("orders", 0)).isEqualTo(19));
    }

    @Test
    void the_release_that_remains_decides_whichever_started_last() throws Exception {
        Fanout<T> keeping = start(withMail(child -> child), "mail");
        Fanout<T> dropping = start(withMail(ChildSpec::dropBehind));
        eventually(() -> assertThat(store.retention().dropping()).hasSize(1));

        dropping.close();
        eventually(() -> assertThat(store.retention().dropping()).isEmpty());
        append(keeping, TWENTY);
        passEightDays(keeping);
        assertThat(first("orders", 0)).isZero();

        start(withMail(ChildSpec::dropBehind));
        keeping.close();
        eventually(() -> assertThat(first("orders", 0)).isEqualTo(19));
    }

    @Test
    void a_saturated_instance_receives_every_event() throws Exception {
        Fanout<T> node = start(withQueue(child -> child));
        saturate(node);

        assertThat(kinds(node)).doesNotContain("retention_near", "queue_lost_records");
        assertThat(held(node).summary()).contains("instance hooks of jobs keeps 18 unread records");

        node.queue("jobs").consume(ConsumerSpec.of(item -> mail.apply(item.event())));
        eventually(() -> assertThat(mail.ids).containsExactlyInAnyOrderElementsOf(TWENTY));
        eventually(() -> assertThat(first("orders", 0)).isEqualTo(19));
    }

    @Test
    void a_removed_instance_holds_nothing() throws Exception {
        Fanout<T> node = start(withQueue(child -> child));
        saturate(node);
        assertThat(first("orders", 0)).isEqualTo(2);

        node.queue("jobs").remove("hooks");

        eventually(() -> assertThat(first("orders", 0)).isEqualTo(19));
    }

    @Test
    void drop_behind_on_a_queue_covers_its_instances() throws Exception {
        Fanout<T> node = start(withQueue(ChildSpec::dropBehind));
        saturate(node);

        assertThat(first("orders", 0)).isEqualTo(19);
        assertThat(kinds(node)).contains("retention_near", "queue_lost_records").doesNotContain("log_held");
    }

    @Test
    void an_instance_whose_filter_fails_receives_every_event() throws Exception {
        AtomicBoolean broken = new AtomicBoolean(true);
        Fanout<T> node = start(withQueue(child -> child).instanceFilter("flaky", config -> event -> {
            if (broken.get()) {
                throw new IllegalStateException("the rules cannot be loaded");
            }
            return true;
        }));
        node.queue("jobs").register(InstanceSpec.of("hooks").filter("flaky"));
        node.queue("jobs").consume(ConsumerSpec.of(item -> mail.apply(item.event())));
        append(node, TWENTY);
        eventually(() -> assertThat(kinds(node)).contains("queue_filter_failing"));
        passEightDays(node);

        broken.set(false);

        eventually(() -> assertThat(mail.ids).containsExactlyInAnyOrderElementsOf(TWENTY));
    }

    @Test
    void a_child_holds_the_partitions_on_both_sides_of_a_repartition() throws Exception {
        Fanout<T> node = start(withMail(child -> child), "mail");
        append(node, orders(0, 10));
        node.repartition("orders", 2);
        append(node, orders(10, 20));
        passEightDays(node);

        assertThat(held(node).summary()).contains("20 unread records");
        restart(withMail(child -> child)).children().resume("mail");

        eventually(() -> assertThat(mail.ids).containsExactlyInAnyOrderElementsOf(TWENTY));
        eventually(() -> assertThat(first("orders", 0)).isEqualTo(9));
    }

    @Test
    void a_window_of_the_history_keeps_the_unread_events() throws Exception {
        deliverOneEvent();
        Fanout<T> node =
                restart(withMail(child -> child).settings(SETTINGS.retentionFloor(Duration.ofMillis(1))), "mail");
        node.rebuilds().setHistoryPolicy("orders", HistoryPolicy.window(Duration.ofMillis(1)));
        append(node, TWENTY);
        passEightDays(node);
        eventually(() -> assertThat(node.status().historyFrom()).isPresent());

        restart(withMail(child -> child)).children().resume("mail");

        eventually(() -> assertThat(mail.ids).hasSize(21).containsAll(TWENTY));
    }

    /** Otherwise the backfill would replay removed events, and a cursor could then find earlier ones in its node's cache. */
    @Test
    void a_backfill_suspends_drop_behind_for_its_child_and_the_parent() throws Exception {
        append(start(withParent()), orders(0, 5));
        eventually(() -> assertThat(mail.ids).hasSize(5));
        eventually(() -> assertThat(store.retention().dropping()).hasSize(2));
        engines.forEach(Fanout::close);
        try (Fanout<T> operator = withParent().build()) {
            operator.rebuilds().start("mail");
        }
        Fanout<T> first = start(withParent(), "mail");
        append(first, orders(5, 10));
        eventually(() -> assertThat(head("copies")).isEqualTo(10));
        Fanout<T> node = restart(withParent(), "copier");
        append(node, orders(10, 20));
        passEightDays(node);

        assertThat(first("orders", 0)).isEqualTo(10);
        assertThat(node.inspect().problems(node.status()))
                .filteredOn(problem -> problem.kind().equals("log_held"))
                .hasSize(2)
                .allMatch(problem -> problem.remedy().contains("fanout rebuild --cancel mail"));
        Fanout<T> next = restart(withParent());
        next.children().resume("mail");
        next.children().resume("copier");

        eventually(() -> assertThat(mail.ids).isEqualTo(TWENTY));
        eventually(() -> assertThat(store.retention().dropping()).hasSize(2));
        assertThat(lost(next)).isZero();
    }

    @Test
    void a_delay_may_exceed_the_retention() throws Exception {
        Fanout<T> node = start(withMail(child -> child.delay(Duration.ofDays(15))));
        append(node, TWENTY);
        passEightDays(node);

        assertThat(first("orders", 0)).isZero();
        assertThat(kinds(node)).isEmpty();

        age(layout());
        restart(withMail(child -> child.delay(Duration.ofDays(15))));
        eventually(() -> assertThat(mail.ids).isEqualTo(TWENTY));
    }

    private void saturate(Fanout<T> node) throws Exception {
        node.queue("jobs").register(InstanceSpec.of("hooks").depthLimit(2));
        append(node, TWENTY);
        eventually(() -> assertThat(node.status().isDrained()).isTrue());
        passEightDays(node);
    }

    /** Ages the log, and waits for a whole pass of retention, which removes a record of a stream without children. */
    private void passEightDays(Fanout<T> node) throws Exception {
        for (int pass = 0; pass < 2; pass++) {
            long head = head("markers");
            Append marker = Append.to("marker", "m").event("set", null).event("set", null);
            node.inTransaction(tx -> node.append(tx, marker));
            eventually(() -> assertThat(head("markers")).isEqualTo(head + 2));
            age(pass == 0 ? layout() : new Layout(List.of(stream("markers")), List.of()));
            eventually(() -> assertThat(first("markers", 0)).isEqualTo(head + 1));
        }
    }

    private FanoutBuilder<T> shop() {
        store = connect();
        return Fanout.builder(store.asStore()).settings(SETTINGS).stream("orders", stream -> stream.entities("order"))
                .stream("markers", stream -> stream.entities("marker"));
    }

    private FanoutBuilder<T> withMail(UnaryOperator<ChildSpec<T>> options) {
        return shop().child("mail", child -> options.apply(child.of("orders").projection(mail)));
    }

    private FanoutBuilder<T> withQueue(UnaryOperator<ChildSpec<T>> options) {
        return shop().child("jobs", child -> options.apply(child.of("orders").queue()));
    }

    private FanoutBuilder<T> withParent() {
        return shop().stream("copies", stream -> stream)
                .child("copier", child -> child.of("orders").dropBehind().stream("copies"))
                .child("mail", child -> child.of("copies").dropBehind().projection(mail));
    }

    private void deliverOneEvent() throws Exception {
        append(start(withMail(child -> child)), List.of("read"));
        eventually(() -> assertThat(mail.ids).containsExactly("read"));
    }

    /** Replaces the running nodes, whose caches hold the records with their times from before {@link #age}. */
    private Fanout<T> restart(FanoutBuilder<T> builder, String... paused) {
        engines.forEach(Fanout::close);
        return start(builder, paused);
    }

    private Fanout<T> start(FanoutBuilder<T> builder, String... paused) {
        Fanout<T> node = builder.build();
        engines.add(node);
        List.of(paused).forEach(node.children()::pause);
        node.start();
        return node;
    }

    private static List<String> orders(int from, int to) {
        return IntStream.range(from, to).mapToObj(n -> "order-" + n).toList();
    }

    private void append(Fanout<T> node, List<String> ids) throws Exception {
        long published = head("orders") + ids.size();
        for (String id : ids) {
            node.inTransaction(tx -> node.append(tx, Append.to("order", id).event("order.placed", null)));
        }
        eventually(() -> assertThat(head("orders")).isEqualTo(published));
    }

    private Layout layout() {
        return store.leases().survey().layout();
    }

    private Layout.Stream stream(String name) {
        return layout().stream(name).orElseThrow();
    }

    /** Returns the number of records that were published to a stream. */
    private long head(String name) {
        int stream = stream(name).no();
        return store.leases().survey().heads().entrySet().stream()
                .filter(head -> head.getKey().stream() == stream)
                .mapToLong(head -> head.getValue())
                .sum();
    }

    private long first(String name, int partition) {
        return store.log()
                .read(new StreamPartition(stream(name).no(), partition), 0, 1, 1, Duration.ZERO)
                .records()
                .get(0)
                .position();
    }

    private long lost(Fanout<T> node) {
        return node.status().allChildren().stream()
                .mapToLong(Status.Child::lost)
                .sum();
    }

    private List<String> kinds(Fanout<T> node) {
        return node.inspect().problems(node.status()).stream()
                .map(Problem::kind)
                .toList();
    }

    private String remedy(Fanout<T> node, String kind) {
        return node.inspect().problems(node.status()).stream()
                .filter(problem -> problem.kind().equals(kind))
                .findFirst()
                .orElseThrow()
                .remedy();
    }

    private Problem held(Fanout<T> node) {
        List<Problem> held = node.inspect().problems(node.status()).stream()
                .filter(problem -> problem.kind().equals("log_held"))
                .toList();
        assertThat(held).hasSize(1);
        return held.get(0);
    }

    private static void eventually(ThrowingRunnable assertion) {
        Awaitility.await().atMost(PATIENCE).pollInterval(Duration.ofMillis(10)).untilAsserted(assertion);
    }
}
