// SPDX-License-Identifier: Apache-2.0
package com.example.context;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.fanout.Fanout;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContext;
import org.springframework.transaction.support.TransactionTemplate;

/** Checks what the status and the log say about a handler that throws. */
@FanoutTest
@Tag("long")
class FailingHandlerTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Set<String> inherited = ConcurrentHashMap.newKeySet();

    @FanoutEvent(type = "ticket.opened", entity = "ticket", id = "ticket")
    record Opened(String ticket) {}

    @EnableAutoConfiguration
    static class Application {
        @FanoutHandler("mail")
        void mail(Opened opened) {
            inherited.add(String.valueOf(MDC.get("own")));
            MDC.put("own", opened.ticket());
            throw new NullPointerException("no address");
        }
    }

    private static final class Log extends AppenderBase<ILoggingEvent> {
        private final List<String> requests = new CopyOnWriteArrayList<>();

        @Override
        protected void append(ILoggingEvent line) {
            String request = line.getMDCPropertyMap().get("requestId");
            if (request != null) {
                requests.add(request + " " + line.getFormattedMessage().replaceFirst(".*NullPointerException: ", ""));
            }
        }
    }

    @Test
    void the_alert_names_the_event_and_each_request_finds_its_exception(TestDatabase database) {
        database.reset();
        Log log = new Log();
        Logger logger = (Logger) LoggerFactory.getLogger("dev.fanout");
        try (var context = new SpringApplicationBuilder(Application.class)
                .run(
                        "--fanout.mdc-keys=requestId",
                        "--logging.level.dev.fanout=warn",
                        "--spring.main.web-application-type=none",
                        "--spring.datasource.url=" + database.jdbcUrl(),
                        "--spring.datasource.username=" + database.user(),
                        "--spring.datasource.password=" + database.password())) {
            log.start();
            logger.addAppender(log);
            Fanout<?> fanout = context.getBean(Fanout.class);

            open(context, "0");
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(fanout.inspect().problems(fanout.status()))
                            .anySatisfy(problem -> {
                                assertThat(problem.kind()).isEqualTo("handler_failing");
                                assertThat(problem.summary())
                                        .contains("default/ticket/0 version 1 (ticket.opened), next retry");
                                assertThat(problem.cause()).isEqualTo("java.lang.NullPointerException: no address");
                                assertThat(problem.remedy())
                                        .contains("`fanout parked discard mail ticket 0 --event-version 1`");
                            }));

            // More requests fail than the engine's own warnings report.
            List<String> tickets = List.of("1", "2", "3", "4", "5");
            tickets.forEach(ticket -> open(context, ticket));
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(log.requests)
                            .containsAll(tickets.stream()
                                    .map(ticket -> "request-" + ticket + " no address")
                                    .toList()));
            assertThat(inherited).containsExactly("null");
        } finally {
            logger.detachAppender(log);
            logger.setLevel(null);
        }
    }

    private static void open(ApplicationContext context, String ticket) {
        MDC.put("requestId", "request-" + ticket);
        try {
            context.getBean(TransactionTemplate.class)
                    .executeWithoutResult(status -> context.publishEvent(new Opened(ticket)));
        } finally {
            MDC.clear();
        }
    }
}
