// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Fanout;
import dev.fanout.Projection;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.concurrent.atomic.AtomicInteger;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A projection has a public method for a library that the application does not include. */
@FanoutTest
@Tag("long")
class OptionalDependencyTest {

    @Test
    void the_projection_receives_its_events(TestDatabase database, @TempDir Path folder) throws Exception {
        Path source = Files.writeString(folder.resolve("Sink.java"), """
                import dev.fanout.*;
                public class Sink extends java.util.concurrent.atomic.AtomicInteger implements Projection {
                    public Outcome apply(Event event) { incrementAndGet(); return Outcome.applied(); }
                    public void bindTo(Metrics metrics) {}
                }
                class Metrics {}
                """);
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, "-proc:none", source.toString()))
                .isZero();
        Files.delete(folder.resolve("Metrics.class"));
        try (URLClassLoader loader = new URLClassLoader(
                new URL[] {folder.toUri().toURL()}, getClass().getClassLoader())) {
            Object sink = loader.loadClass("Sink").getConstructor().newInstance();
            try (Fanout<Connection> fanout = Engines.started(database.dataSource(), (Projection) sink)) {
                Engines.append(fanout, "asset-1");
                await().atMost(Engines.PATIENCE).until(() -> ((AtomicInteger) sink).get() > 0);
            }
        }
    }
}
