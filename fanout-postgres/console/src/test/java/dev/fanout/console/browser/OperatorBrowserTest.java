// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console.browser;

import static dev.fanout.console.browser.Chromium.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Generations;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Queue;
import dev.fanout.Rebuilds;
import dev.fanout.Settings;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests lookups, navigation, the offered actions and the layout in a browser. */
@Tag("long")
@FanoutTest
class OperatorBrowserTest {

    private static final String LONG_TENANT = "0123456789abcdef".repeat(4);

    @RegisterExtension
    static final Chromium browser = new Chromium();

    private final Index index = new Index();
    private final HikariDataSource connections;
    private final SwitchablePool pool;
    private final Fanout<Connection> application;
    private final Fanout<Connection> tool;

    /** Replays one event for each permit. */
    private static final class Index implements Projection, Generations<Projection> {

        final Semaphore permits = new Semaphore(0);

        @Override
        public Outcome apply(Event event) throws InterruptedException {
            if (event.replayed()) {
                permits.acquire();
            }
            return Outcome.applied();
        }

        @Override
        public void reset() {}

        @Override
        public Projection open(int generation) {
            return this;
        }
    }

    OperatorBrowserTest(TestDatabase database) {
        database.reset();
        connections = database.pool(12);
        application = Fanout.builder(PostgresStore.of(connections)).stream(
                        "orders", stream -> stream.entities("order").partitions(1))
                .child(
                        "billing",
                        child -> child.of("orders")
                                .projection(event -> event.type().equals("Broken")
                                        ? Outcome.park("the card was declined by the issuer of the customer")
                                        : Outcome.applied()))
                .stream("parcels", stream -> stream.entities("parcel").partitions(1))
                .stream("shipped", stream -> stream.partitions(1))
                .child("forward", child -> child.of("parcels").stream("shipped"))
                .child("hooks", child -> child.of("parcels").queue())
                .stream("products", stream -> stream.entities("product").partitions(1))
                .child("search", child -> child.of("products").projection(index))
                .settings(Settings.defaults().attempts(1).slabRecords(64))
                .build();
        pool = new SwitchablePool(connections);
        tool = Fanout.builder(PostgresStore.of(pool.dataSource())).build();
    }

    @BeforeEach
    void start() {
        application.start();
        browser.serve(tool);
    }

    @AfterEach
    void close() {
        index.permits.release(100_000);
        browser.stopServing();
        tool.close();
        application.close();
        connections.close();
    }

    @Test
    void the_overview_links_the_parked_entity() throws Exception {
        append(new EntityRef("acme", "order", "A-7"), "Broken");
        browser.awaitText("#problems .entity", "A-7 order · acme at version 1");
        append(new EntityRef("acme", "order", "A-8"), "Broken");
        browser.awaitText("#problems .entity", "A-7", "and others");
        browser.assertSound();
        browser.screenshot("overview-parked");

        browser.press("#problems .entity a");
        browser.awaitText("#deliveries", "Parked", "declined");
    }

    @Test
    void a_lookup_trims_spaces_and_links_the_other_tenants() throws Exception {
        append(new EntityRef("acme", "order", "7"), "Placed");
        append(new EntityRef("zenith", "order", "7"), "Placed");
        append(new EntityRef("acme", "order", " 8 "), "Padded");
        append(new EntityRef("acme", "order", "8"), "Broken");

        lookUp(" order ", " 7\u00a0", " acme ");
        browser.awaitText("#events", "Placed");
        lookUp("order", " 8 ", "acme");
        browser.awaitText("#events", "Padded");
        lookUp("order", "9", "acme");
        browser.awaitText("#no-entity", "No other tenant has it");

        lookUp("order", "7 ", " ");
        browser.awaitText("#no-entity", "The tenant default has no order with the id 7. It exists in acme, zenith.");
        browser.assertSound();
        browser.screenshot("lookup");
        browser.press("#other-tenants a");
        browser.awaitText("#events", "Placed");

        awaitParked(1);
        browser.open("/parked?id=+8+&tenant=acme+&cause=+declined%09");
        assertThat(browser.has("tr[data-entity='8']")).isTrue();
    }

    @Test
    void an_action_returns_to_its_search_and_back_never_fails() throws Exception {
        append(EntityRef.of("order", "a&b 1"), "Broken");
        append(EntityRef.of("order", "a&b 2"), "Broken");
        awaitParked(2);
        String search = "/parked?cause=declined&id=a%26b";
        browser.open(search);

        browser.press("button.discard");
        browser.press("form.dialog a.button");
        assertThat(browser.location()).isEqualTo(search);
        browser.press("button.discard");
        browser.press("#confirm");
        browser.awaitText("#result", "discard");
        assertThat(browser.location()).isEqualTo(search);
        for (int step = 0; step < 3; step++) {
            browser.back();
            browser.awaitText("h1", "Parked entities");
            assertThat(browser.location()).isEqualTo(search);
        }

        browser.open("/entity?id=a%26b+2&type=order");
        browser.press("button.requeue");
        assertThat(browser.has("#result")).isTrue();
        assertThat(browser.location()).isEqualTo("/entity?id=a%26b+2&type=order");
        browser.assertSound();
    }

    @Test
    void a_refusal_uses_the_words_of_the_form_and_back_leads_to_the_handler() {
        browser.open("/child?name=billing");
        browser.press("button.rebuild");
        assertThat(browser.text("form.dialog")).contains("Repeat side effects").doesNotContain("Blue/green", "Drill");
        browser.screenshot("rebuild-form");
        browser.press("#confirm");
        assertThat(browser.text("#error"))
                .contains("The option \"Repeat side effects\"")
                .doesNotContain("SIDE_EFFECTS");
        browser.screenshot("refusal");
        assertThat(browser.find("#back").getDomAttribute("href")).endsWith("/child?name=billing");

        browser.press("a.brand");
        for (int step = 0; step < 3; step++) {
            browser.back();
            browser.awaitText("#rebuild", "has not been rebuilt");
            assertThat(browser.location()).isEqualTo("/child?name=billing");
        }
    }

    @Test
    void an_action_that_would_be_refused_is_not_offered() throws Exception {
        for (String child : List.of("hooks", "forward")) {
            browser.open("/child?name=" + child);
            assertThat(browser.has("#partitions")).isTrue();
            assertThat(browser.has("#rebuild")).as(child).isFalse();
        }
        append(EntityRef.of("order", "1"), "Broken");
        browser.open("/child?name=billing");
        browser.awaitText("#parked", "Discard version 1");

        browser.press("button.pause");
        browser.awaitText("#rebuild", "Resume the handler");
        assertThat(browser.has("button.rebuild, button.discard-event")).isFalse();
        browser.press("button.resume");
        assertThat(browser.has("button.rebuild")).isTrue();

        application.close();
        browser.awaitText("#rebuild", "Start a node");
        assertThat(browser.has("button.rebuild, button.discard-event")).isFalse();
    }

    @ParameterizedTest
    @EnumSource(names = {"IN_PLACE", "BESIDE"})
    void a_rebuild_shows_its_throughput_and_progress_above_the_fold(Rebuilds.Option form) throws Exception {
        List<Append> products = IntStream.range(0, 640)
                .mapToObj(id -> Append.to("product", "" + id).eventJson("Listed", "{}"))
                .toList();
        var appended = application.inTransaction(tx -> application.append(tx, products));
        application.awaitApplied("search", appended.get(639), Duration.ofSeconds(60));
        application.rebuilds().start("search", form);

        browser.open("/");
        assertLive("#rebuilds", "#stat-throughput");
        browser.screenshot("overview-" + form);
        browser.press("#rebuilds a");
        assertLive("#rebuild", "#stats [data-counter]");
        browser.screenshot("handler-" + form);

        browser.open(form == Rebuilds.Option.BESIDE ? "/child?name=search%401" : "/child?name=search");
        browser.press("button.cancel-rebuild");
        browser.press("#confirm");
        browser.awaitText("#result", "Cancelled");
        assertThat(browser.location()).isEqualTo("/child?name=search");
    }

    private void assertLive(String card, String throughput) {
        String before = browser.find(card + " progress").getDomAttribute("value");
        index.permits.release(128);
        eventually(() -> {
            assertThat(browser.find(card + " progress").getDomAttribute("value"))
                    .isNotEqualTo(before);
            assertThat(List.of(browser.text(card + " .rate"), browser.text(throughput)))
                    .allMatch(rate -> rate.matches("[1-9][\\d.,]*/s"));
        });
        for (String selector : List.of(card, throughput)) {
            var box = browser.find(selector).getRect();
            assertThat(box.getY() + box.getHeight()).as(selector).isLessThan(768);
        }
        browser.assertSound();
    }

    @Test
    void a_tenant_of_64_characters_pushes_no_column_off_the_window() throws Exception {
        append(new EntityRef(LONG_TENANT, "order", "550e8400-e29b-41d4-a716-446655440000"), "Broken");
        Queue queue = application.queue("hooks");
        queue.register(InstanceSpec.of(LONG_TENANT, "webhook"));
        queue.register(InstanceSpec.of(LONG_TENANT, "paused"));
        queue.pause(LONG_TENANT, "paused");
        append(new EntityRef(LONG_TENANT, "parcel", "1"), "Sent");
        eventually(() -> {
            queue.fail(queue.claim(1, Duration.ofMinutes(1)), "the endpoint answered with HTTP 503");
            assertThat(queue.dead(LONG_TENANT, "webhook", 1)).hasSize(1);
        });
        awaitParked(1);

        for (String page : List.of(
                "/",
                "/child?name=billing",
                "/parked",
                "/queues",
                "/queue?name=hooks&instance=webhook&tenant=" + LONG_TENANT,
                "/entity?type=parcel&id=1&tenant=" + LONG_TENANT,
                "/entity?type=parcel&id=1")) {
            browser.open(page);
            assertThat(browser.driver().getPageSource()).as(page).contains(LONG_TENANT);
            browser.screenshot("tenant-" + page.replaceAll("^/|\\?.*", ""));
            browser.assertSound();
        }
    }

    @Test
    void nothing_says_all_clear_during_an_outage() {
        browser.awaitText("main", "All clear");

        pool.down = true;
        browser.awaitText("#stale", "The database is unreachable");
        assertThat(browser.text("body")).doesNotContain("All clear");
        browser.screenshot("outage");

        pool.down = false;
        browser.awaitText("main", "All clear");
        browser.stopServing();
        browser.awaitText("#stale", "does not answer");
        assertThat(browser.text("body")).doesNotContain("All clear");
    }

    private void lookUp(String type, String id, String tenant) {
        browser.open("/entity");
        browser.type("input[name=type]", type);
        browser.type("input[name=id]", id);
        browser.type("input[name=tenant]", tenant);
        browser.press("button.primary");
    }

    private void append(EntityRef entity, String type) throws Exception {
        application.inTransaction(tx -> application.append(tx, Append.to(entity).eventJson(type, "{}")));
    }

    private void awaitParked(int entities) {
        eventually(() -> assertThat(application.children().parked("billing")).hasSize(entities));
    }

    /** A pool that refuses connections while it is down. */
    private static final class SwitchablePool {

        private final DataSource pool;
        volatile boolean down;

        SwitchablePool(DataSource pool) {
            this.pool = pool;
        }

        DataSource dataSource() {
            return (DataSource) Proxy.newProxyInstance(
                    getClass().getClassLoader(), new Class<?>[] {DataSource.class}, (proxy, method, arguments) -> {
                        if (down && method.getName().equals("getConnection")) {
                            throw new SQLException("Connection refused", "08001");
                        }
                        return method.invoke(pool, arguments);
                    });
        }
    }
}
