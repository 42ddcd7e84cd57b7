// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.ConsumerSpec;
import dev.fanout.Fanout;
import dev.fanout.FanoutInterceptor;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;

/** Checks the warnings for a first failure. This module has a logging backend with an MDC. */
class FirstFailureLogTest {

    private final VirtualPlatform time = VirtualPlatform.seeded(42);
    private final MemoryDatabase database =
            MemoryDatabase.create(SteppingClock.over(time::nanoTime, Instant.parse("2026-01-01T00:00:00Z")));
    private final AtomicInteger calls = new AtomicInteger();

    @Test
    void the_warning_for_a_dead_item_names_the_queue_in_its_command() throws Exception {
        Fanout<MemoryTransaction> node = Fanout.builder(database.connect(time.another())).stream(
                        "orders", stream -> stream.entities("order"))
                .child("jobs", child -> child.of("orders").queue())
                .build();
        node.start();
        node.queue("jobs").declare(InstanceSpec.of("all"));
        node.queue("jobs").consume(ConsumerSpec.of(_ -> Outcome.park("refused")));
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        Logger logger = (Logger) LoggerFactory.getLogger("dev.fanout");
        log.start();
        logger.addAppender(log);
        try {
            node.inTransaction(tx -> node.append(tx, Append.to("order", "7").event("placed", null)));
            time.pass(Duration.ofMinutes(2));
        } finally {
            logger.detachAppender(log);
        }

        assertThat(log.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .anySatisfy(line -> assertThat(line).contains("'fanout queue dead jobs'", "failed with: refused"));
    }

    @ParameterizedTest
    @CsvSource({
        "handler, fanout.child", "handler, requestId",
        "limited, fanout.child", "limited, requestId",
        "queue, fanout.child", "queue, requestId"
    })
    void a_first_failure_logs_one_warning(String kind, String mdcKey) throws Exception {
        Fanout<MemoryTransaction> node = Fanout.builder(database.connect(time.another())).stream(
                        "orders", stream -> stream.entities("order"))
                .child("mail", child -> declare(kind, child.of("orders")))
                .interceptor(new FanoutInterceptor() {
                    @Override
                    public Scope beforeDelivery(Delivery delivery) {
                        return MDC.putCloseable(mdcKey, "7")::close;
                    }
                })
                .build();
        node.start();
        if (kind.equals("queue")) {
            node.queue("mail").declare(InstanceSpec.of("all"));
            node.queue("mail").consume(ConsumerSpec.of(_ -> failOnce()));
        }
        time.pass(Duration.ofSeconds(1));
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        Logger logger = (Logger) LoggerFactory.getLogger("dev.fanout");
        log.start();
        logger.addAppender(log);
        try {
            node.inTransaction(tx -> node.append(tx, Append.to("order", "7").event("placed", null)));
            time.pass(Duration.ofMinutes(2));
        } finally {
            logger.detachAppender(log);
        }

        assertThat(calls).hasValue(2);
        assertThat(log.list)
                .filteredOn(line -> line.getLevel().isGreaterOrEqual(Level.WARN)
                        && line.getThreadName().equals(Thread.currentThread().getName()))
                .singleElement()
                .satisfies(line -> assertThat(line.getLoggerName()).startsWith(documentedLogger(kind, mdcKey)))
                .asString()
                .contains("order/7", "no address");
    }

    /** Returns the logger that monitoring.md names for this failure. */
    private static String documentedLogger(String kind, String mdcKey) {
        if (!mdcKey.startsWith("fanout.")) {
            return "dev.fanout.internal.append.FanoutInterceptorChain";
        }
        return kind.equals("queue") ? "dev.fanout.internal.consumer." : "dev.fanout.internal.cursor.";
    }

    private ChildSpec<MemoryTransaction> declare(String kind, ChildSpec<MemoryTransaction> child) {
        return switch (kind) {
            case "queue" -> child.queue();
            case "limited" -> child.projection(_ -> failOnce()).maxAttempts(3).fallback((_, _) -> {});
            default -> child.projection(_ -> failOnce());
        };
    }

    private Outcome failOnce() {
        if (calls.incrementAndGet() == 1) {
            throw new IllegalStateException("no address");
        }
        return Outcome.applied();
    }
}
