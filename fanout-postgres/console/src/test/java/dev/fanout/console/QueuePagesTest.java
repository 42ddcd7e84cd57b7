// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.Settings;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.net.URLEncoder;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The page of a queue with 10,100 idle tenants, whose failing tenants sort after them. */
@FanoutTest
@Tag("long")
class QueuePagesTest {

    private static final String MARKUP = "z\"><img src=x>&%";
    private static final Pattern TENANT_CELL = Pattern.compile("data-label=\"Tenant\">([^<]*)<");

    private static Fanout<Connection> node;

    private final Browser browser =
            new Browser(Console.builder(node).writable(true).build());

    @BeforeAll
    static void start(TestDatabase database) throws Exception {
        // The lease is also the network timeout, and a busy server needs over ten seconds to register the tenants.
        Settings settings = Settings.defaults().leaseLength(Duration.ofMinutes(2));
        node = Fanout.builder(PostgresStore.of(database.pool(6))).settings(settings).stream(
                        "orders", s -> s.entities("order").partitions(1))
                .child("emails", c -> c.of("orders").queue())
                .child("hooks", c -> c.of("orders").queue())
                .build();
        node.start();
        node.queue("emails").register(InstanceSpec.of("idle", "default"));
        Queue hooks = node.queue("hooks");
        hooks.register(Stream.concat(
                        IntStream.range(0, 10_100).mapToObj(Integer::toString),
                        Stream.of("zeta-Busy", "zeta-gone", MARKUP))
                .map(tenant -> InstanceSpec.of(tenant, "erp"))
                .toList());
        hooks.register(InstanceSpec.of("zeta-Busy", "backlog"));
        hooks.consume(
                ConsumerSpec.of(item -> Outcome.retry(Duration.ofHours(2))).instance("zeta-Busy", "erp"));
        hooks.consume(ConsumerSpec.of(item -> Outcome.park("status 410")).instance("zeta-gone", "erp"));
        for (String tenant : List.of("zeta-Busy", "zeta-gone")) {
            Append placed = Append.to(new EntityRef(tenant, "order", "1")).eventJson("placed", "{}");
            node.inTransaction(tx -> node.append(tx, placed));
        }
        await().atMost(Duration.ofSeconds(60))
                .until(() -> hooks.status("zeta-Busy", "erp").orElseThrow().retrying() == 1
                        && hooks.dead("zeta-gone", "erp", 1).size() == 1);
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void a_retry_that_is_due_in_two_hours_says_so() {
        for (String url : List.of("/queues?name=hooks", "/queue?name=hooks&tenant=zeta-Busy&instance=erp")) {
            assertThat(browser.get(url).find("\"Next retry\"><time[^>]*>([^<]*)<"))
                    .isEqualTo("in 2h");
        }
    }

    @Test
    void failing_instances_and_dead_items_come_before_the_idle_instances_of_every_queue() {
        assertThat(tenants("/queues?name=hooks")).startsWith("zeta-Busy", "zeta-gone", "0");
        assertThat(tenants("/queues")).startsWith("zeta-Busy", "zeta-gone", "idle", "0");
    }

    @Test
    void a_failing_instance_comes_before_the_other_instances_of_its_tenant() {
        assertThat(browser.page("/queues?name=hooks&tenant=zeta-Busy"))
                .containsSubsequence("<th>State</th>", ">erp</a>", "Retrying", ">backlog</a>", "Waiting");
    }

    @Test
    void later_pages_do_not_repeat_the_failing_instances() {
        assertThat(tenants(next("/queues?name=hooks"))).hasSize(20).doesNotContain("zeta-Busy", "zeta-gone", "0");
    }

    @Test
    void the_field_finds_a_tenant_by_a_part_of_its_name_in_any_case() {
        assertThat(browser.page("/queues?name=hooks"))
                .containsSubsequence("role=\"search\"", "name=\"name\" value=\"hooks\"", "name=\"tenant\"", "</form>");
        assertThat(tenants("/queues?name=hooks&tenant=+bUSY+")).containsOnly("zeta-Busy");
        assertThat(tenants("/queues?tenant=gone")).containsOnly("zeta-gone");
        assertThat(browser.page("/queues?name=hooks&tenant=unknown")).contains("No tenant matches");
    }

    @Test
    void an_exact_match_comes_first_and_the_next_page_keeps_the_search() {
        List<String> first = tenants("/queues?name=hooks&tenant=77");
        assertThat(first).startsWith("77").allMatch(tenant -> tenant.contains("77"));
        assertThat(tenants(next("/queues?name=hooks&tenant=77")))
                .hasSize(20)
                .allMatch(tenant -> tenant.contains("77"))
                .doesNotContainAnyElementsOf(first);
    }

    @Test
    void a_search_offers_no_button_that_changes_other_tenants() {
        assertThat(browser.page("/queues?name=hooks")).contains("/requeue-dead?child=hooks&amp;scope=all");
        assertThat(browser.page("/queues?name=hooks&tenant=gone"))
                .contains("/requeue-dead")
                .doesNotContain("/requeue-dead?child=hooks&amp;scope=");
    }

    @Test
    void the_search_text_stays_text() {
        String url = "/queues?name=hooks&tenant=" + URLEncoder.encode(MARKUP, UTF_8);
        assertThat(browser.page(url)).doesNotContain("<img src=x");
        assertThat(tenants(url)).containsExactly(Formats.html(MARKUP));
        assertThat(browser.get("/queues?name=hooks&tenant=a%00b").status()).isEqualTo(400);
    }

    /** Returns the tenant of each row, from the top of the page. */
    private List<String> tenants(String url) {
        return TENANT_CELL
                .matcher(browser.page(url))
                .results()
                .map(cell -> cell.group(1))
                .toList();
    }

    private String next(String url) {
        return browser.get(url).find("rel=\"next\" href=\"([^\"]+)\"");
    }
}
