// SPDX-License-Identifier: Apache-2.0
package dev.fanout.tutorial;

import static org.assertj.core.api.Assertions.assertThat;

import com.example.shop.ShopApplication;
import dev.fanout.testkit.TestDatabase;
import dev.fanout.testkit.internal.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.TypeExcludeFilter;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.type.classreading.MetadataReader;
import org.springframework.core.type.classreading.MetadataReaderFactory;

/** The reader's project, with only the classes, properties and tables that the chapters have shown so far. */
final class Shop {

    final Set<String> classes = new HashSet<>();
    final StringBuilder properties = new StringBuilder();
    final StringBuilder schema = new StringBuilder();

    private final TestDatabase database;
    private final Path directory;
    private final int mailPort;
    private ConfigurableApplicationContext context;

    Shop(TestDatabase database, Path directory, int mailPort) {
        this.database = database;
        this.directory = directory;
        this.mailPort = mailPort;
    }

    /** Overrides the addresses, and shortens the waits between retries. */
    void restart() throws IOException {
        stop();
        Path propertiesFile = Files.writeString(directory.resolve("application.properties"), properties);
        Path schemaFile = Files.writeString(directory.resolve("schema.sql"), schema);
        TypeExcludeFilter laterChapters = new TypeExcludeFilter() {
            @Override
            public boolean match(MetadataReader type, MetadataReaderFactory factory) {
                return !classes.contains(type.getClassMetadata().getClassName());
            }
        };
        context = new SpringApplicationBuilder(ShopApplication.class)
                .initializers(starting -> starting.getBeanFactory().registerSingleton("laterChapters", laterChapters))
                .run(
                        "--spring.config.location=" + propertiesFile.toUri(),
                        "--spring.sql.init.schema-locations=" + schemaFile.toUri(),
                        "--spring.datasource.url=" + database.jdbcUrl(),
                        "--spring.datasource.username=" + database.user(),
                        "--spring.datasource.password=" + database.password(),
                        "--spring.mail.port=" + mailPort,
                        "--server.port=0",
                        "--fanout.retry-backoff=50ms",
                        "--fanout.lag.late=2s");
    }

    void stop() {
        if (context != null) {
            context.close();
        }
    }

    /** Runs a page's curl command against the shop's port, and returns the body of the response. */
    String curl(String command) {
        String port = context.getEnvironment().getRequiredProperty("local.server.port");
        String options = " -sSf --noproxy '*' --connect-to ::127.0.0.1:" + port;
        Command.Result result = Command.run(List.of("sh", "-c", command + options), Map.of(), Duration.ofMinutes(1));
        assertThat(result.exitCode()).as("%s%n%s", command, result.output()).isZero();
        return result.output();
    }
}
