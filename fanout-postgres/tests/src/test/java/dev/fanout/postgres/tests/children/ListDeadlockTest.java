// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.postgres.tests.kit.Warnings;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import javax.sql.DataSource;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the deadlock guard watches a transaction with a single list, and that a mutant without it is caught. */
@FanoutTest
@Tag("long")
class ListDeadlockTest {

    private static final Path EVENT_LOOP =
            Path.of("../../fanout-core/src/main/java/dev/fanout/internal/delivery/EventLoop.java");
    private static final String GUARD = "&& mayAddEvent.getAsBoolean()";
    private static final String CLASS_PATH = System.getProperty("java.class.path");

    private final TestDatabase database;
    private HikariDataSource pool;

    ListDeadlockTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void createStock() {
        database.reset();
        database.execute("alter database " + database.name() + " set deadlock_timeout = '1min'");
        database.execute("create table stock as select generate_series(1, 2) as item, 0 as reserved");
        pool = database.pool(8);
    }

    @AfterEach
    void close() {
        pool.close();
    }

    @Test
    void a_deadlock_with_a_list_fails_no_request_and_advises_a_smaller_list() throws Exception {
        try (Warnings warnings = new Warnings()) {
            assertThat(new ListDeadlock(pool, 100).call()).containsExactly("conflict");

            assertThat(warnings.lines())
                    .filteredOn(line -> line.contains("lock conflict"))
                    .singleElement()
                    .asString()
                    .contains("a smaller maxBatch")
                    .doesNotContain("REQUIRES_NEW");
        }
        assertEachReservationCountsOnce();
    }

    @Test
    void one_event_per_transaction_rules_out_the_conflict() throws Exception {
        assertThat(new ListDeadlock(pool, 1).call()).isEmpty();

        assertEachReservationCountsOnce();
    }

    @Test
    void a_mutant_without_the_guard_fails_the_request(@TempDir Path classes) throws Exception {
        compileWithoutGuard(classes);
        try (URLClassLoader mutant = loadAgain(classes)) {
            Callable<?> deadlock = (Callable<?>) mutant.loadClass(ListDeadlock.class.getName())
                    .getConstructor(DataSource.class, int.class)
                    .newInstance(pool, 100);

            assertThatThrownBy(deadlock::call, "the mutant survives")
                    .isInstanceOfSatisfying(
                            SQLException.class,
                            failure -> assertThat(failure.getSQLState()).isEqualTo("40P01"));
        }
    }

    private void assertEachReservationCountsOnce() {
        assertThat(database.column("select reserved from stock order by item")).containsExactly("2", "8");
    }

    private static void compileWithoutGuard(Path classes) throws IOException {
        String source = Files.readString(EVENT_LOOP);
        assertThat(source).containsOnlyOnce(GUARD);
        Path mutant = Files.writeString(classes.resolve("EventLoop.java"), source.replace(GUARD, ""));
        int status = ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, "-proc:none", "-cp", CLASS_PATH, "-d", classes.toString(), mutant.toString());
        assertThat(status).as("the compiler's exit status").isZero();
    }

    /** Loads all of fanout again, and prefers the given classes. It shares the driver and the other libraries with the test. */
    private static URLClassLoader loadAgain(Path classes) throws IOException {
        List<URL> path = new ArrayList<>();
        for (String entry : (classes + File.pathSeparator + CLASS_PATH).split(File.pathSeparator, 0)) {
            path.add(Path.of(entry).toUri().toURL());
        }
        ClassLoader libraries = new ClassLoader(ListDeadlockTest.class.getClassLoader()) {
            @Override
            protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
                if (name.startsWith("dev.fanout.")) {
                    throw new ClassNotFoundException(name);
                }
                return super.loadClass(name, resolve);
            }
        };
        return new URLClassLoader(path.toArray(URL[]::new), libraries);
    }
}
