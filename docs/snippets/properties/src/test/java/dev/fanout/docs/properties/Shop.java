// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs.properties;

import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutScheduled;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

/**
 * A web application with the handler and the schedule that the manual's properties name. It runs with the given
 * properties, except for their addresses: the database is the test's, and every other server is a loopback socket that
 * hangs up.
 */
final class Shop implements AutoCloseable {

    static final String OWNER_PASSWORD = "owner";

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id) {}

    /** No block gives this event to a sink, whose call would delay the shutdown. */
    @FanoutEvent(type = "page.visited", entity = "page", id = "id")
    record Visited(String id) {}

    @EnableAutoConfiguration
    static class Application {

        final CountDownLatch delivered = new CountDownLatch(1);

        @FanoutHandler("visits")
        void count(Visited page) {
            delivered.countDown();
        }

        @FanoutHandler("warehouse")
        void ship(Placed order) {}

        @FanoutScheduled(name = "report", cron = "${report.cron:-}")
        void report() {}
    }

    private final TestDatabase database;
    private final ServerSocket otherServers = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());

    Shop(TestDatabase database) throws IOException {
        this.database = database;
        Thread.startVirtualThread(this::hangUp);
    }

    private void hangUp() {
        try {
            while (!otherServers.isClosed()) {
                otherServers.accept().close();
            }
        } catch (IOException e) {
            if (!otherServers.isClosed()) {
                throw new UncheckedIOException(e);
            }
        }
    }

    SpringApplicationBuilder with(Map<String, String> shown) {
        String migration = shown.getOrDefault("fanout.migration", "");
        String address = "127.0.0.1:" + otherServers.getLocalPort();
        Map<String, Object> properties = new HashMap<>(shown);
        properties.putAll(Map.of(
                "spring.datasource.url",
                url(shown.getOrDefault("spring.datasource.url", "")),
                "spring.datasource.username",
                database.user(),
                "spring.datasource.password",
                database.password(),
                "server.address",
                "127.0.0.1",
                "server.port",
                0,
                "spring.kafka.bootstrap-servers",
                address,
                "spring.rabbitmq.addresses",
                address,
                "spring.mail.host",
                "127.0.0.1",
                "spring.mail.port",
                otherServers.getLocalPort()));
        String search = shown.getOrDefault("spring.elasticsearch.uris", "http://");
        properties.put("spring.elasticsearch.uris", search.replaceFirst("//.*", "//" + address));
        // A reader adds only the starter of the tool that migrates.
        properties.put("spring.flyway.enabled", migration.equals("flyway"));
        properties.put("spring.liquibase.enabled", migration.equals("liquibase"));
        properties.put("spring.liquibase.analytics-enabled", false);
        properties.put("OWNER_PASSWORD", OWNER_PASSWORD);

        var environment = new StandardEnvironment();
        environment.getPropertySources().addFirst(new MapPropertySource("manual", properties));
        return new SpringApplicationBuilder(Application.class)
                .environment(environment)
                .properties("spring.main.banner-mode=off", "logging.level.root=warn");
    }

    /** Returns the test's URL with the parameters of the manual's. */
    private String url(String shown) {
        int query = shown.indexOf('?');
        String url = database.jdbcUrl();
        return query < 0 ? url : url + (url.contains("?") ? "&" : "?") + shown.substring(query + 1);
    }

    @Override
    public void close() throws IOException {
        otherServers.close();
    }
}
