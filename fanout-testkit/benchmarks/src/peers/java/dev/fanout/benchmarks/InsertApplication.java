// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.springframework.boot.Banner;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.modulith.events.ApplicationModuleListener;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** A Spring Boot application whose only handler inserts a row per event, with fanout or with Spring Modulith. */
final class InsertApplication implements InsertWorkload.Source, AutoCloseable {

    private static final int EVENTS_PER_REQUEST = 10;

    @FanoutEvent(type = "item.ordered", entity = "item", id = "item")
    record Ordered(String item, long number) {
        static Ordered of(long number) {
            return new Ordered(Payloads.entity((int) (number % Payloads.ENTITIES)), number);
        }
    }

    /** The same event for Modulith, which the starter ignores. */
    record PlainOrdered(String item, long number) {}

    static class Shared {
        private final InsertWorkload workload;

        Shared(InsertWorkload workload) {
            this.workload = workload;
        }

        @FanoutHandler("insert")
        @Transactional
        void on(Ordered event) {
            workload.insert(event.number());
        }
    }

    static class OneThread {
        private final InsertWorkload workload;

        OneThread(InsertWorkload workload) {
            this.workload = workload;
        }

        @FanoutHandler("insert")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        void on(Ordered event) {
            workload.insert(event.number());
        }
    }

    static class EightThreads {
        private final InsertWorkload workload;

        EightThreads(InsertWorkload workload) {
            this.workload = workload;
        }

        @FanoutHandler(value = "insert", concurrency = "8")
        @Transactional
        void on(Ordered event) {
            workload.insert(event.number());
        }
    }

    static class Lists {
        private final InsertWorkload workload;

        Lists(InsertWorkload workload) {
            this.workload = workload;
        }

        @FanoutHandler("insert")
        @Transactional
        void add(List<Ordered> events) {
            workload.insertAll(events);
        }
    }

    static class Modulith {
        private final InsertWorkload workload;

        Modulith(InsertWorkload workload) {
            this.workload = workload;
        }

        @ApplicationModuleListener
        void on(PlainOrdered event) {
            workload.insert(event.number());
        }
    }

    private final InsertWorkload workload;
    private final boolean modulith;
    private final boolean lists;
    private final ConfigurableApplicationContext context;
    private final TransactionTemplate transactions;

    /** Starts the application, which then owns the workload. */
    InsertApplication(Class<?> handler, InsertWorkload workload, String... properties) {
        this.workload = workload;
        this.modulith = handler == Modulith.class;
        this.lists = handler == Lists.class;
        this.context = new SpringApplicationBuilder(
                        modulith ? ModulithContender.Application.class : AnnotationContender.Application.class)
                .bannerMode(Banner.Mode.OFF)
                .registerShutdownHook(false)
                .properties(
                        "fanout.enabled=" + !modulith,
                        "spring.modulith.events.jdbc.schema-initialization.enabled=true",
                        "spring.flyway.enabled=false")
                .properties(properties)
                .initializers((GenericApplicationContext beans) -> {
                    beans.registerBean(HikariDataSource.class, workload::pool);
                    beans.registerBean(handler, workload);
                })
                .run();
        this.transactions = context.getBean(TransactionTemplate.class);
    }

    @Override
    public boolean insertsLists() {
        return lists;
    }

    /** Stores the backlog in one transaction, so that the handler gets all of it at once. */
    @Override
    public void submit(long from, long to) {
        transactions.executeWithoutResult(status -> {
            if (modulith) {
                publish(from, to);
                return;
            }
            for (long start = from; start < to; start += Payloads.ENTITIES) {
                context.getBean(EventAppender.class)
                        .append(LongStream.range(start, Math.min(to, start + Payloads.ENTITIES))
                                .mapToObj(Ordered::of)
                                .map(event -> Append.to("item", event.item()).event("item.ordered", event))
                                .toList());
            }
        });
    }

    private void publish(long from, long to) {
        for (long number = from; number < to; number++) {
            Ordered event = Ordered.of(number);
            context.publishEvent(modulith ? new PlainOrdered(event.item(), number) : event);
        }
    }

    double rate(Duration window) {
        return workload.rate(window, this);
    }

    double rate(long events) {
        return workload.rate(events, this);
    }

    double addedRoundTrips() {
        return workload.addedRoundTrips();
    }

    /** Returns the median duration of the requests in a window. Each begins after the events of the previous one are handled. */
    double requestMillis(Duration window) {
        JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
        String insert = Sql.named("transactions-insert-request");
        List<Double> millis = new ArrayList<>();
        long end = System.nanoTime() + window.toNanos();
        do {
            workload.run(EVENTS_PER_REQUEST, (from, to) -> {
                long begun = System.nanoTime();
                transactions.executeWithoutResult(status -> {
                    jdbc.update(insert, from);
                    publish(from, to);
                });
                millis.add((System.nanoTime() - begun) / 1e6);
            });
        } while (System.nanoTime() - end < 0);
        return Statistics.median(millis);
    }

    @Override
    public void close() {
        context.close();
        workload.close();
    }
}
