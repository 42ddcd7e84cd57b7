// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.times;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.verifyNoInteractions;

import dev.fanout.testkit.spring.AutoConfigureFanout;
import dev.fanout.testkit.spring.FanoutTester;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Iterator;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.SpringBootTest.WebEnvironment;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.http.HttpStatus;
import org.springframework.http.HttpStatusCode;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.bean.override.mockito.MockitoBean;
import org.springframework.web.client.RestClient;

@Tag("long")
@AutoConfigureFanout
@DirtiesContext // DemoTest would take the cached engine's threads for its own
@SpringBootTest(webEnvironment = WebEnvironment.RANDOM_PORT)
class ShopTest {

    private final String address;
    private final RestClient http;

    @Autowired
    FanoutTester fanout;

    @Autowired
    JdbcTemplate jdbc;

    @MockitoBean
    Mailer mailer;

    ShopTest(@LocalServerPort int port) {
        address = "http://127.0.0.1:" + port;
        http = RestClient.create(address);
    }

    @AfterEach
    void clean() {
        fanout.reset(() -> jdbc.execute("truncate orders, stock, invoice, sale, report, export_line"));
    }

    @Test
    void an_order_gets_its_mail_stock_and_invoice_once() {
        assertThat(order("1", "teapot", "valid")).isEqualTo(HttpStatus.OK);
        assertThat(order("1", "teapot", "valid")).isEqualTo(HttpStatus.CONFLICT);

        fanout.awaitCaughtUp();

        verify(mailer).send("ada@example.com");
        assertThat(jdbc.queryForList("select reserved from stock", Long.class)).containsExactly(1L);
        assertThat(jdbc.queryForList("select body from invoice", String.class))
                .containsExactly("Invoice for order 1, to ada@example.com");
        assertThat(get("/sales", Sales.Total[].class)).containsExactly(new Sales.Total("teapot", 1));
    }

    @Test
    void nothing_follows_a_refused_order() {
        assertThat(order("1", "teapot", "expired")).isEqualTo(HttpStatus.PAYMENT_REQUIRED);
        assertThat(order("2", " ", "valid")).isEqualTo(HttpStatus.BAD_REQUEST);

        fanout.awaitCaughtUp();

        verifyNoInteractions(mailer);
        assertThat(get("/sales", Sales.Total[].class)).isEmpty();
    }

    @Test
    void the_second_mail_follows_after_three_days() {
        order("1", "teapot", "valid");
        fanout.awaitCaughtUp();

        fanout.advanceTime(Duration.ofHours(71));
        verify(mailer).send("ada@example.com");

        fanout.advanceTime(Duration.ofHours(2));
        verify(mailer, times(2)).send("ada@example.com");
    }

    @Test
    void the_nightly_report_counts_the_orders() {
        order("1", "teapot", "valid");

        fanout.advanceTime(Duration.ofHours(25));

        assertThat(jdbc.queryForList("select orders from report", Long.class)).contains(1L);
    }

    @Test
    @Timeout(120)
    void the_live_feed_resumes_after_a_disconnect_and_announces_a_gap() throws Exception {
        assertThat(get("/", String.class)).contains("EventSource");
        String token;
        try (Stream<String> lines = feed("")) {
            Iterator<String> feed = lines.iterator();
            order("1", "Jug", "valid");
            token = readUntil(feed, "Jug");
        }

        order("2", "Tray", "valid");

        try (Stream<String> lines = feed(token)) {
            assertThat(lines.takeWhile(line -> !line.contains("Tray")).toList())
                    .contains("event:order.placed")
                    .noneMatch(line -> line.contains("Jug") || line.contains("event:gap"));
        }
        try (Stream<String> lines = feed("not-a-token")) {
            assertThat(readUntil(lines.iterator(), "INVALID_TOKEN")).isNotEmpty();
        }
    }

    @Test
    void the_console_lists_the_handlers_and_queues() {
        assertThat(get("/fanout", String.class)).contains("send-confirmation", "reserve-stock", "invoices", "exports");
    }

    private Stream<String> feed(String lastEventId) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create(address + "/orders/events"))
                .header("Last-Event-ID", lastEventId)
                .build();
        return HttpClient.newHttpClient().send(request, BodyHandlers.ofLines()).body();
    }

    /** Reads up to the line that contains the text, and returns the last event id. */
    private static String readUntil(Iterator<String> feed, String text) {
        String id = "";
        for (String line = feed.next(); !line.contains(text); line = feed.next()) {
            id = line.startsWith("id:") ? line.substring(3) : id;
        }
        return id;
    }

    private HttpStatusCode order(String id, String item, String card) {
        return http.post()
                .uri("/orders")
                .body(Map.of("id", id, "email", "ada@example.com", "item", item, "card", card))
                .exchange((_, response) -> response.getStatusCode());
    }

    private <T> T get(String path, Class<T> type) {
        return http.get().uri(path).retrieve().body(type);
    }
}
