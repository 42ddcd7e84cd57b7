// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Services.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.Status.Severity;
import dev.fanout.spring.boot.internal.handlers.Services.Audit;
import dev.fanout.spring.boot.internal.handlers.Services.Confirm;
import dev.fanout.spring.boot.internal.handlers.Services.Customer;
import dev.fanout.spring.boot.internal.handlers.Services.Greet;
import dev.fanout.spring.boot.internal.handlers.Services.Order;
import dev.fanout.spring.boot.internal.handlers.Services.Recorder;
import dev.fanout.spring.boot.internal.handlers.Services.Service;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TcpProxy;
import dev.fanout.testkit.TestDatabase;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.LoggerFactory;

/**
 * Takes one application through every {@link Change} in a random order, and checks that its handlers miss no event and that no error
 * is shown or logged. An application with an odd seed starts without a name.
 *
 * <p>fanout cannot tell these changes from faults, so they do raise errors:
 *
 * <ul>
 *   <li>A release without an application name whose handler replaces a class looks like a second service. The error must end with
 *       the rollout.
 *   <li>After a switchover, the status shows {@code needs_rebuild} until the nodes have reported. It must end, and not be logged.
 *   <li>A return to a handler's earlier event types looks like a rollback, and parks events under {@code filter_rollout}. No release here does
 *       that.
 * </ul>
 */
final class OrdinaryChanges implements AutoCloseable {

    private enum Change {
        /** Moves, splits or merges the handler's classes and methods. */
        REFACTOR,
        /** Adds an event type, and the next time removes the other one. */
        EVENT_TYPES,
        /** Adds a handler of two entity types, and the next time removes it. */
        HANDLERS,
        RENAME_HANDLER,
        NAME_APPLICATION,
        REPARTITION,
        RETENTION,
        SWITCHOVER
    }

    private static final Set<Change> DEPLOYED = EnumSet.range(Change.REFACTOR, Change.NAME_APPLICATION);

    /** For each set of event types in turn, the ways to divide the handler into classes. */
    private static final List<List<List<Class<?>>>> LAYOUTS = List.of(
            List.of(List.of(Mails.Orders.class), List.of(Mails.MovedOrders.class)),
            List.of(
                    List.of(Mails.Merged.class),
                    List.of(Mails.Orders.class, Mails.Customers.class),
                    List.of(Mails.MovedOrders.class, Mails.Customers.class)),
            List.of(List.of(Mails.Customers.class), List.of(Mails.MovedCustomers.class)));

    private final EmbeddedPostgres primary =
            EmbeddedPostgres.builder().set("wal_keep_size", "1GB").start();
    private TestDatabase database = primary.template(empty -> {}).newDatabase();
    private final EmbeddedPostgres standby =
            EmbeddedPostgres.builder().standbyOf(primary.port()).start();
    private final TcpProxy address = TcpProxy.inFrontOf(database.jdbcUrl());
    private final HikariDataSource pool = new HikariDataSource();
    private final Services services = new Services(pool);
    private final Logger logger = (Logger) LoggerFactory.getLogger("dev.fanout");
    private final List<String> logged = new CopyOnWriteArrayList<>();
    private final AppenderBase<ILoggingEvent> errorLog = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent line) {
            // An error can reach the log after the rollout that explains it, so the status alone bounds its duration.
            if (line.getLevel().equals(Level.ERROR)
                    && explained.stream().noneMatch(line.getFormattedMessage()::contains)) {
                logged.add(line.getFormattedMessage());
            }
        }
    };

    private final List<String> explained = new CopyOnWriteArrayList<>();
    private final List<String> trace = new ArrayList<>();
    private final Random random;
    private String application;
    private List<Class<?>> mail = LAYOUTS.get(0).get(0);
    private int eventTypes;
    private boolean audits;
    private boolean renamed;
    private int rounds;

    OrdinaryChanges(long seed) {
        random = new Random(seed);
        application = seed % 2 == 0 ? "shop" : "";
        trace.add("seed " + seed);
        pool.setJdbcUrl(address.jdbcUrl());
        pool.setUsername(database.user());
        pool.setMinimumIdle(0);
        pool.setMaximumPoolSize(30);
        errorLog.start();
        logger.addAppender(errorLog);
    }

    void run() {
        List<Change> changes = new ArrayList<>(List.of(Change.values()));
        changes.addAll(List.of(Change.REFACTOR, Change.EVENT_TYPES, Change.HANDLERS));
        Collections.shuffle(changes, random);
        start(() -> {});
        publishAndCheck(services.running, List.of());
        while (!changes.isEmpty()) {
            Change change = changes.remove(0);
            trace.add(change.name());
            switch (change) {
                case REPARTITION ->
                    database.column("select name from fanout.stream")
                            .forEach(stream -> fanout().repartition(stream, 3));
                case RETENTION -> elapseRetention();
                case SWITCHOVER -> switchOver();
                default -> {
                    Set<Change> release = EnumSet.of(change);
                    if (!changes.isEmpty()
                            && DEPLOYED.contains(changes.get(0))
                            && random.nextBoolean()
                            && release.add(changes.get(0))) {
                        trace.add("with " + changes.remove(0));
                    }
                    deploy(release);
                }
            }
            publishAndCheck(services.running, List.of());
        }
    }

    private void deploy(Set<Change> release) {
        Service old = services.running.get(0);
        List<Class<?>> before = mail;
        release.forEach(this::edit);
        boolean renames = release.contains(Change.RENAME_HANDLER);
        boolean sameName = !application.isEmpty() && application.equals(old.name());
        boolean extendsClasses = mail.containsAll(before) || before.containsAll(mail);
        boolean likeSecondService = !sameName && (old.name().isEmpty() ? !extendsClasses : !mail.equals(before));
        List<String> expected = likeSecondService
                ? List.of(renames ? error("handler_detached", Mails.NAME) : error("name_conflict", mailName()))
                : List.of();
        explained.addAll(expected);

        Service next = start(() -> {
            awaitSurveys(database);
            assertNoErrors(List.of());
        });
        // Only the new release runs a renamed handler.
        publishAndCheck(renames ? List.of(next) : services.running, expected);
        services.stop(old);
        if (release.contains(Change.HANDLERS) && !audits) {
            fanout().children().detach("audit");
        }
        if (likeSecondService) {
            awaitNoErrors();
        }
    }

    private void edit(Change change) {
        switch (change) {
            case REFACTOR, EVENT_TYPES -> {
                eventTypes += change == Change.EVENT_TYPES ? 1 : 0;
                List<List<Class<?>>> layouts = new ArrayList<>(LAYOUTS.get(eventTypes));
                layouts.remove(mail);
                mail = layouts.get(random.nextInt(layouts.size()));
                trace.add(mail.stream().map(Class::getSimpleName).toList().toString());
            }
            case HANDLERS -> audits = !audits;
            case RENAME_HANDLER -> renamed = true;
            case NAME_APPLICATION -> application = "store";
            default -> throw new IllegalArgumentException(change + " needs no deploy");
        }
    }

    private String mailName() {
        return renamed ? "notify" : Mails.NAME;
    }

    /** The long lease keeps a slow machine from looking like a dead node. The short limit makes nodes log problems each second. */
    private Service start(Runnable beforeJoining) {
        List<Class<?>> classes = new ArrayList<>(mail);
        classes.addAll(audits ? List.of(Confirm.class, Greet.class, Audit.class) : List.of(Confirm.class, Greet.class));
        return services.start(
                application,
                classes,
                beforeJoining,
                "mail.name=" + mailName(),
                "mail.former=" + (renamed ? Mails.NAME : ""),
                "fanout.lease-length=30s",
                "fanout.heartbeat-interval=150ms",
                "fanout.reconcile-interval=75ms",
                "fanout.lag.late=3s");
    }

    private void elapseRetention() {
        database.execute("update fanout.log set committed_at = committed_at - interval '9 days'");
        String removable =
                "select count(*) from (select from fanout.log group by stream, partition having count(*) > 1) p";
        eventually().alias(trace.toString()).until(() -> database.number(removable) == 0);
    }

    /** A primary that shuts down cleanly sends all its commits to the standby first. */
    private void switchOver() {
        primary.stop();
        database = standby.database(database.name());
        assertThat(database.text("select pg_promote()")).isEqualTo("t");
        address.moveTo(database.jdbcUrl());
        pool.getHikariPoolMXBean().softEvictConnections();
        eventually().until(() -> database.number("select count(*) from fanout.incarnation") == 2);
        awaitNoErrors();
    }

    /** Publishes in every process, and expects the handlers of the receivers to get the events in any process. */
    private void publishAndCheck(List<Service> receivers, List<String> expected) {
        List<Object> events = new ArrayList<>();
        for (Service service : services.running) {
            String id = "e" + rounds++;
            List<Object> own = List.of(new Order(id), new Customer(id));
            service.publish(own);
            events.addAll(own);
        }
        for (Recorder handler : handlers(receivers)) {
            List<Object> wanted = events.stream()
                    .filter(event -> handler.takes.contains(event.getClass()))
                    .toList();
            eventually()
                    .alias(trace + " " + handler.name)
                    .until(() -> received(handler.name).containsAll(wanted));
        }
        Drained.await(fanout(), Applications.TIMEOUT);
        awaitSurveys(database);
        assertNoErrors(expected);
    }

    private static List<Recorder> handlers(List<Service> processes) {
        return processes.stream()
                .flatMap(service -> service.handlers().stream())
                .toList();
    }

    private Set<Object> received(String name) {
        Set<Object> all = new HashSet<>();
        handlers(services.running).stream()
                .filter(handler -> handler.name.equals(name))
                .forEach(handler -> all.addAll(handler.received));
        return all;
    }

    /** Waits for three heartbeats of every node, which span several of its surveys. */
    static void awaitSurveys(TestDatabase database) {
        List<String> before = database.column("select id || ' ' || heartbeat from fanout.node");
        for (String node : before) {
            String[] row = node.split(" ", 2);
            eventually()
                    .until(() -> database.number("select heartbeat from fanout.node where id = ?::bigint", row[0])
                            >= Long.parseLong(row[1]) + 3);
        }
    }

    private Fanout<?> fanout() {
        return services.running.get(services.running.size() - 1).fanout();
    }

    private static String error(String kind, String subject) {
        return "kind=" + kind + " subject=" + subject;
    }

    private List<String> shown() {
        return services.running.stream()
                .flatMap(service -> service.problems().stream())
                .filter(problem -> problem.severity() == Severity.ERROR)
                .map(problem -> error(problem.kind(), problem.subject()))
                .toList();
    }

    private void awaitNoErrors() {
        eventually().untilAsserted(() -> assertThat(shown()).as("%s", trace).isEmpty());
    }

    private void assertNoErrors(List<String> expected) {
        assertThat(shown()).as("shown after %s", trace).allMatch(expected::contains);
        assertThat(logged).as("logged after %s", trace).isEmpty();
    }

    @Override
    public void close() {
        logger.detachAppender(errorLog);
        services.close();
        address.close();
        standby.close();
        primary.close();
    }
}
