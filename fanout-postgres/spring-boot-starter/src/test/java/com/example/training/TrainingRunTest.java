// SPDX-License-Identifier: Apache-2.0
package com.example.training;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.internal.call.FanoutThread;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.annotation.Transactional;

/** Starts an application without a database, in its own JVM, which {@code spring.context.exit} halts. */
@FanoutTest
@Tag("long")
class TrainingRunTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(4);

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id) {}

    @FanoutProjection(name = "view", stream = "order")
    static class View {
        @OnEvent
        void on(Placed order) {}
    }

    @FanoutConsumer(queue = "work", stream = "order")
    static class Worker {
        @OnEvent
        void on(Placed order) {}
    }

    @EnableAutoConfiguration
    static class Shop {
        public static void main(String[] arguments) {
            SpringApplication.run(new Class<?>[] {Shop.class, View.class, Worker.class}, arguments)
                    .close();
            throw new AssertionError("Spring did not halt the JVM");
        }

        @FanoutHandler("send-confirmation")
        void confirm(Placed order) {}

        @FanoutHandler("reserve-stock")
        @Transactional
        void reserve(Placed order) {}
    }

    @Test
    void aTrainingRunExitsNormally() throws IOException {
        run(ChildJvm.running(Shop.class).property("spring.context.exit", "onRefresh"), 0);
    }

    /** Is unreachable while the main thread selects the streams, and reachable when the engine's thread opens the store. */
    static class LateDatabase extends DriverManagerDataSource {
        LateDatabase() {
            super(System.getProperty("late.url"), System.getProperty("late.user"), System.getProperty("late.password"));
        }

        @Override
        public Connection getConnection() throws SQLException {
            if (!FanoutThread.isCurrent()) {
                throw new SQLException("connection refused", "08001");
            }
            return super.getConnection();
        }
    }

    @Test
    void aTrainingRunStoresNothingInADatabaseThatAppearsLater(TestDatabase database) throws IOException {
        database.execute("drop schema if exists fanout cascade");

        run(
                ChildJvm.running(Shop.class)
                        .property("spring.context.exit", "onRefresh")
                        .property("spring.main.sources", LateDatabase.class.getName())
                        .property("late.url", database.jdbcUrl())
                        .property("late.user", database.user())
                        .property("late.password", database.password()),
                0);

        assertThat(database.number("select count(*) from pg_namespace where nspname = 'fanout'"))
                .isZero();
    }

    @Test
    void anOrdinaryStartIsRefusedInsteadOfGuessingTheStream() throws IOException {
        assertThat(run(ChildJvm.running(Shop.class), 1)).contains("cannot read which stream carries [order]");
    }

    /** The tests' class path also has JPA and Flyway, which need a database themselves. */
    private static String otherStarters() {
        return ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
                .filter(
                        name -> !name.matches(
                                "dev\\.fanout\\..*|.*\\.(DataSource|DataSourceTransactionManager|Transaction)AutoConfiguration"))
                .collect(Collectors.joining(","));
    }

    private static String run(ChildJvm.Builder jvm, int exitCode) throws IOException {
        // A socket that is bound but not listening reserves a port that accepts no connection.
        try (Socket reserved = new Socket()) {
            reserved.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            try (ChildJvm shop = jvm.arguments(
                            "--spring.datasource.url=jdbc:postgresql://127.0.0.1:" + reserved.getLocalPort() + "/shop",
                            "--spring.main.web-application-type=none",
                            "--spring.autoconfigure.exclude=" + otherStarters(),
                            "--fanout.publish=at-commit")
                    .start()) {
                assertThat(shop.awaitExit(TIMEOUT)).as(shop::output).isEqualTo(exitCode);
                return shop.output();
            }
        }
    }
}
