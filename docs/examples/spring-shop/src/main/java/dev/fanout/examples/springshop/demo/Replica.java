// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop.demo;

import dev.fanout.examples.springshop.ShopApplication;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatusCode;
import org.springframework.web.client.RestClient;

/** The shop in a JVM of its own, which the demo reaches over HTTP. Not thread-safe. */
final class Replica implements AutoCloseable {

    private final String name;
    private final ChildJvm.Builder launcher;
    private final RestClient http = RestClient.create();
    private ChildJvm jvm;
    private @Nullable String address;

    /** Starts the JVM, and does not wait for the shop. */
    Replica(String name, TestDatabase database, MailServer mail) {
        this.name = name;
        launcher = ChildJvm.running(ShopApplication.class)
                .options("-XX:+UseSerialGC")
                .arguments(
                        "--spring.datasource.url=" + database.jdbcUrl(),
                        "--spring.datasource.username=" + database.user(),
                        "--spring.datasource.password=" + database.password(),
                        "--spring.sql.init.mode=never",
                        "--server.port=0",
                        "--fanout.node-name=" + name,
                        "--shop.mail-server=" + mail.address(),
                        // These two shorten the demo. fanout's own settings keep their defaults.
                        "--shop.export-lease=5s",
                        "--report.cron=*/2 * * * * *");
        jvm = launcher.start();
    }

    /** Waits until the shop has started. */
    String address() {
        if (address == null) {
            String port =
                    jvm.awaitLine("Tomcat started on port (\\d+)", Demo.TIMEOUT).group(1);
            jvm.awaitLine("Started ShopApplication", Demo.TIMEOUT);
            address = "http://127.0.0.1:" + port;
        }
        return address;
    }

    HttpStatusCode checkOut(String id, String email, String card) {
        return http.post()
                .uri(address() + "/orders")
                .body(Map.of("id", id, "email", email, "item", "teapot", "card", card))
                .exchangeForRequiredValue((_, response) -> response.getStatusCode());
    }

    void requestExport(String id) {
        http.post().uri(address() + "/exports/" + id).retrieve().toBodilessEntity();
    }

    String sales() {
        return http.get().uri(address() + "/sales").retrieve().requiredBody(String.class);
    }

    /** Returns the first group of each match in the log since the last start. */
    List<String> logged(String regex) {
        return Pattern.compile(regex)
                .matcher(jvm.output())
                .results()
                .map(match -> match.group(1))
                .toList();
    }

    /** Starts a new JVM after {@link #close}. */
    void restart() {
        address = null;
        jvm = launcher.start();
    }

    /** Kills the JVM with SIGKILL. */
    @Override
    public void close() {
        jvm.close();
    }

    @Override
    public String toString() {
        return name;
    }
}
