// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop.demo;

import dev.fanout.examples.springshop.ShopApplication;
import dev.fanout.testkit.EmbeddedPostgres;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.util.FileSystemUtils;

/** Starts the shop on an embedded PostgreSQL and prints requests to try. All data is deleted when the JVM exits. */
public final class DemoLauncher {

    private static final String HOST = "127.0.0.1";
    private static final int PREFERRED_PORT = 8080;

    private static final String INSTRUCTIONS = """

            The shop is running; Ctrl-C stops it. Open the live page at URL/
            and the console at URL/fanout, and try these in another terminal.

            # Place two orders and pay the first
            curl -w '\\n' URL/orders -H 'Content-Type: application/json' -d '{"customer":"ada","product":"Blue teapot","total":24.50}'
            curl -w '\\n' URL/orders -H 'Content-Type: application/json' -d '{"customer":"ada","product":"Green tea","total":8.00}'
            curl -X POST URL/orders/1/payment

            # The read model and the search index
            curl -w '\\n' URL/customers/ada
            curl -w '\\n' 'URL/search?q=teapot'

            # An order that is unpaid after 10 seconds gets a reminder. After a minute it expires.
            curl -w '\\n' URL/reminders

            # An order above the credit limit is parked. The console shows it, with the cause.
            curl -w '\\n' URL/orders -H 'Content-Type: application/json' -d '{"customer":"ada","product":"Samovar","total":1800}'

            # Raise the limit and press Requeue in the console. The order then gets its invoice.
            curl -X PUT 'URL/customers/ada/credit-limit?amount=5000'
            curl -w '\\n' URL/invoices

            # Health, and the lag of each projection
            curl -w '\\n' URL/actuator/health
            curl -w '\\n' URL/actuator/fanout

            # To connect the command line (docs/reference/cli.md)
            export DATABASE_URL='DATABASE_ADDRESS'
            """;

    private DemoLauncher() {}

    /**
     * Runs the demo until the JVM is stopped.
     *
     * @param args Spring Boot's command-line arguments
     * @throws IOException if the index directory cannot be created
     */
    static void main(String[] args) throws IOException {
        // Spring Boot runs its shutdown handlers after it has closed the application context.
        Path index = Files.createTempDirectory("spring-shop-index");
        SpringApplication.getShutdownHandlers().add(() -> FileSystemUtils.deleteRecursively(index.toFile()));

        SpringApplication shop = new SpringApplication(ShopApplication.class);
        shop.addInitializers((ConfigurableApplicationContext context) -> context.getEnvironment()
                .getPropertySources()
                .addFirst(new MapPropertySource("demo", properties(startPostgres(), index))));
        Environment started = shop.run(args).getEnvironment();
        String address = "http://" + HOST + ":" + started.getRequiredProperty("local.server.port");
        String jdbcUrl = started.getRequiredProperty("spring.datasource.url");
        String database = jdbcUrl + (jdbcUrl.contains("?") ? "&" : "?") + "user="
                + started.getRequiredProperty("spring.datasource.username");
        IO.println(INSTRUCTIONS.replace("URL/", address + "/").replace("DATABASE_ADDRESS", database));
    }

    private static EmbeddedPostgres startPostgres() {
        EmbeddedPostgres postgres = EmbeddedPostgres.start();
        SpringApplication.getShutdownHandlers().add(postgres::close);
        postgres.removeShutdownHook();
        return postgres;
    }

    private static Map<String, Object> properties(EmbeddedPostgres postgres, Path index) {
        return Map.of(
                "spring.datasource.url",
                postgres.createDatabase().jdbcUrl(),
                "spring.datasource.username",
                postgres.user(),
                "server.address",
                HOST,
                "server.port",
                port(),
                "management.endpoint.health.show-details",
                "always",
                "fanout.shutdown-timeout",
                "5s",
                "shop.index-directory",
                index.toString(),
                "shop.reminder-delay",
                "10s",
                "shop.payment-period",
                "60s");
    }

    /** Returns the preferred port or, if it is taken, 0, which makes the server choose a free one. */
    private static int port() {
        try (ServerSocket socket = new ServerSocket(PREFERRED_PORT, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        } catch (IOException taken) {
            return 0;
        }
    }
}
