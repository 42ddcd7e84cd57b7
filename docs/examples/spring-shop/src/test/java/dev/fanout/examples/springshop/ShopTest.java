// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Fanout;
import dev.fanout.Rebuild;
import dev.fanout.examples.springshop.CustomerSummaries.Summary;
import dev.fanout.examples.springshop.Invoices.Invoice;
import dev.fanout.examples.springshop.OrderSearch.Hit;
import dev.fanout.examples.springshop.PaymentReminders.Reminder;
import dev.fanout.examples.springshop.ShopController.NewOrder;
import dev.fanout.testkit.spring.AutoConfigureFanout;
import dev.fanout.testkit.spring.FanoutTester;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.SpringBootTest.WebEnvironment;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.http.HttpStatus;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.util.LinkedMultiValueMap;
import org.springframework.util.MultiValueMap;
import org.springframework.web.client.RestClient;
import org.springframework.web.util.HtmlUtils;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

@Tag("long")
@AutoConfigureFanout
@SpringBootTest(
        webEnvironment = WebEnvironment.RANDOM_PORT,
        properties = {
            "management.endpoint.health.show-details=always",
            "shop.index-directory=target/order-index-${random.uuid}"
        })
class ShopTest {

    private final String address;
    private final RestClient http;

    @Autowired
    FanoutTester fanout;

    ShopTest(@LocalServerPort int port) {
        address = "http://127.0.0.1:" + port;
        http = RestClient.create(address);
    }

    @Test
    void the_read_model_counts_each_order_and_payment_once() {
        long teapot = place("edsger", "Blue teapot", "24.50");
        place("edsger", "Green tea", "8.25");
        assertThat(pay(teapot)).isEqualTo(HttpStatus.NO_CONTENT);
        assertThat(pay(teapot)).isEqualTo(HttpStatus.NO_CONTENT);

        fanout.awaitCaughtUp();

        assertThat(get("/customers/edsger", Summary.class)).isEqualTo(new Summary("edsger", 2, new BigDecimal("8.25")));
    }

    @Test
    void search_finds_the_orders_that_contain_every_word() {
        long kettle = place("grace", "Large copper kettle", "60.00");
        place("grace", "Copper pan", "45.00");

        fanout.awaitCaughtUp();

        assertThat(get("/search?q=KETTLE copper", Hit[].class)).containsExactly(new Hit(kettle, "Large copper kettle"));
        assertThat(get("/search?q=", Hit[].class)).isEmpty();
    }

    @Test
    void a_rebuild_restores_the_read_model_and_the_index(@Autowired Fanout<?> engine) {
        long vase = place("barbara", "Vase", "12.00");
        fanout.awaitCaughtUp();

        for (String child : List.of("customer-summaries", "order-search")) {
            engine.rebuilds().start(child);
            assertThat(engine.rebuilds().await(child, Duration.ofSeconds(60), _ -> {}))
                    .map(Rebuild::state)
                    .contains(Rebuild.State.DONE);
        }

        assertThat(get("/customers/barbara", Summary.class))
                .isEqualTo(new Summary("barbara", 1, new BigDecimal("12.00")));
        assertThat(get("/search?q=vase", Hit[].class)).containsExactly(new Hit(vase, "Vase"));
    }

    @Test
    void only_an_unpaid_order_gets_a_reminder_and_expires() {
        pay(place("alan", "Mug", "10.00"));
        long unpaid = place("alan", "Saucer", "4.00");

        fanout.advanceTime(Duration.ofHours(24));

        assertThat(get("/reminders", Reminder[].class))
                .filteredOn(reminder -> reminder.customer().equals("alan"))
                .containsExactly(new Reminder(unpaid, "alan"));
        assertThat(get("/customers/alan", Summary.class).unpaid()).isEqualByComparingTo("4");

        fanout.advanceTime(Duration.ofDays(2));

        assertThat(get("/customers/alan", Summary.class).unpaid()).isZero();
        assertThat(pay(unpaid)).isEqualTo(HttpStatus.CONFLICT);
    }

    @Test
    @Timeout(120)
    void the_live_feed_resumes_after_a_disconnect_and_announces_a_gap() throws Exception {
        assertThat(get("/", String.class)).contains("EventSource");
        String token;
        try (Stream<String> lines = feed("")) {
            Iterator<String> feed = lines.iterator();
            place("frances", "Jug", "5.00");
            token = readUntil(feed, "Jug");
        }

        place("frances", "Tray", "6.00");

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
    void an_order_above_the_credit_limit_is_parked_until_the_console_requeues_it() throws Exception {
        List<String> commands = Files.readAllLines(Path.of("README.md")).stream()
                .filter(line -> line.strip().startsWith("curl "))
                .toList();
        assertThat(commands).hasSize(2);

        long samovar = JsonMapper.shared()
                .readTree(curl(commands.getFirst()))
                .required("orderId")
                .asLong();
        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> assertThat(get("/fanout", String.class)).contains("exceeds the credit limit"));
        assertThat(get("/invoices", Invoice[].class)).noneMatch(invoice -> invoice.orderId() == samovar);

        curl(commands.getLast());
        submit("/fanout/child?name=invoices", "requeue[^\"]*id=" + samovar);

        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> assertThat(get("/invoices", Invoice[].class))
                        .contains(new Invoice(samovar, new BigDecimal("1800"))));
    }

    @Test
    void paying_an_unknown_order_is_refused() {
        assertThat(pay(0)).isEqualTo(HttpStatus.NOT_FOUND);
    }

    @Test
    void actuator_reports_fanout() {
        fanout.awaitCaughtUp();

        JsonNode health = get("/actuator/health", JsonNode.class);
        assertThat(health.at("/components/fanout/status").asString()).isEqualTo("UP");
        assertThat(get("/actuator/fanout", String.class))
                .contains("customer-summaries", "order-search", "payment-reminders");
    }

    /** Runs a command of the README against this test's port, and returns the response. */
    private String curl(String command) throws IOException, InterruptedException {
        String options = " -sSf --max-time 60 --noproxy '*' --connect-to ::"
                + URI.create(address).getAuthority();
        Process process = new ProcessBuilder("sh", "-c", command + options)
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }

    /** Submits the page's first form whose address matches the pattern, as a browser would. */
    private void submit(String page, String action) {
        ResponseEntity<String> shown = http.get().uri(page).retrieve().toEntity(String.class);
        MatchResult form = Pattern.compile("(?s)<form[^>]* action=\"([^\"]*" + action + "[^\"]*)\".*?</form>")
                .matcher(shown.getBody())
                .results()
                .findFirst()
                .orElseThrow();
        MultiValueMap<String, String> fields = new LinkedMultiValueMap<>();
        Pattern.compile(" name=\"([^\"]*)\" value=\"([^\"]*)\"")
                .matcher(form.group())
                .results()
                .forEach(field -> fields.add(field.group(1), HtmlUtils.htmlUnescape(field.group(2))));
        HttpStatusCode status = http.post()
                .uri(URI.create(address + HtmlUtils.htmlUnescape(form.group(1))))
                .header("Cookie", shown.getHeaders().getFirst("Set-Cookie").split(";", 2)[0])
                .contentType(MediaType.APPLICATION_FORM_URLENCODED)
                .body(fields)
                .exchange((_, response) -> response.getStatusCode());
        assertThat(status.isError()).as("status %s", status).isFalse();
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

    private long place(String customer, String product, String total) {
        return http.post()
                .uri("/orders")
                .body(new NewOrder(customer, product, new BigDecimal(total)))
                .retrieve()
                .body(JsonNode.class)
                .required("orderId")
                .asLong();
    }

    private HttpStatusCode pay(long orderId) {
        return http.post().uri("/orders/{id}/payment", orderId).exchange((_, response) -> response.getStatusCode());
    }

    private <T> T get(String path, Class<T> type) {
        return http.get().uri(path).retrieve().body(type);
    }
}
