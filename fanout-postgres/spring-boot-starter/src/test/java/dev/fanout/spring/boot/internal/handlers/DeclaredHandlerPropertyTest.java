// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Services.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Fanout;
import dev.fanout.Status.Problem;
import dev.fanout.spring.boot.internal.handlers.Services.Audit;
import dev.fanout.spring.boot.internal.handlers.Services.Confirm;
import dev.fanout.spring.boot.internal.handlers.Services.Customer;
import dev.fanout.spring.boot.internal.handlers.Services.Greet;
import dev.fanout.spring.boot.internal.handlers.Services.Invoice;
import dev.fanout.spring.boot.internal.handlers.Services.InvoiceMail;
import dev.fanout.spring.boot.internal.handlers.Services.Ledger;
import dev.fanout.spring.boot.internal.handlers.Services.Order;
import dev.fanout.spring.boot.internal.handlers.Services.OrderMail;
import dev.fanout.spring.boot.internal.handlers.Services.OtherOrderMail;
import dev.fanout.spring.boot.internal.handlers.Services.Recorder;
import dev.fanout.spring.boot.internal.handlers.Services.RenamedMail;
import dev.fanout.spring.boot.internal.handlers.Services.Service;
import dev.fanout.spring.boot.internal.handlers.Services.WiderMail;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs random deploys, rollbacks, second services and operator commands. After each step, every running process publishes. Each
 * declared handler must receive those events, or the status must name a remedy after which it receives new ones.
 *
 * <p>The converse runs {@link OrdinaryChanges}, which miss no event, and expects no error in the status or in the log.
 *
 * <p>The system properties {@code fanout.handlers.seed} and {@code fanout.handlers.seeds} set the first seed and their number.
 */
@FanoutTest
@Tag("long")
class DeclaredHandlerPropertyTest {

    private static final int STEPS = 8;
    private static final Set<String> EXPLANATIONS = Set.of("paused", "name_conflict", "handler_detached");
    private static final Pattern COMMAND = Pattern.compile("`fanout (resume|detach|resolve) ([^` ]+) ?([^`]*)`");

    private final List<String> trace = new ArrayList<>();
    private final List<List<Class<?>>> releases = new ArrayList<>();
    private final Services services;
    private int rounds;

    DeclaredHandlerPropertyTest(TestDatabase database) {
        services = new Services(database);
    }

    @AfterEach
    void stopServices() {
        services.close();
    }

    static LongStream seeds() {
        return seedRange(2);
    }

    static LongStream converseSeeds() {
        return seedRange(1);
    }

    private static LongStream seedRange(long count) {
        long first = Long.getLong("fanout.handlers.seed", 1);
        return LongStream.range(first, first + Long.getLong("fanout.handlers.seeds", count));
    }

    @ParameterizedTest
    @MethodSource("converseSeeds")
    void ordinary_changes_that_miss_no_event_raise_no_error(long seed) {
        try (OrdinaryChanges changes = new OrdinaryChanges(seed)) {
            changes.run();
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void a_declared_handler_receives_its_events_or_the_status_names_a_remedy_that_works(long seed) {
        Random random = new Random(seed);
        trace.add("seed " + seed);
        deploy(List.of(OrderMail.class));
        for (int step = 0; step < STEPS; step++) {
            step(random);
            publishAndCheck();
            if (step == STEPS - 1 || random.nextBoolean()) {
                repair();
            }
        }
    }

    /** Returns the handlers that lack a new event, once the status explains all of them. */
    private List<String> publishAndCheck() {
        List<Object> events = publish();
        return eventually()
                .alias(trace.toString())
                .until(() -> lacking(events), names -> explained().containsAll(names));
    }

    /** One process's remedy can give another process a problem, which that one reports only at its next survey. */
    private void repair() {
        List<String> lacking;
        int remedies = 0;
        do {
            followRemedies();
            lacking = publishAndCheck();
        } while (!lacking.isEmpty() && ++remedies <= services.running.size());
        assertThat(lacking).as("%s", trace).isEmpty();
    }

    private void step(Random random) {
        Service service = pick(services.running, random);
        String handler = pick(service.handlers(), random).name;
        switch (random.nextInt(8)) {
            case 0, 1, 2 -> {
                List<Class<?>> release =
                        new ArrayList<>(List.of(Confirm.class, Greet.class, Audit.class, Ledger.class));
                release.removeIf(_ -> random.nextBoolean());
                release.add(random.nextBoolean() ? OrderMail.class : WiderMail.class);
                deploy(release);
            }
            case 3 -> {
                deploy(pick(releases, random));
                keepNewest("shop", 1);
            }
            case 4, 5 -> {
                Class<?> mail = random.nextBoolean() ? InvoiceMail.class : OtherOrderMail.class;
                trace.add("second service " + mail.getSimpleName());
                keepNewest("billing", 0);
                services.startAgain("billing", mail);
                awaitProblem("name_conflict", "send-mail");
            }
            default -> {
                if (!explained().contains(handler)) {
                    boolean pause = random.nextBoolean();
                    trace.add((pause ? "pause " : "detach ") + handler);
                    var children = service.fanout().children();
                    assertThat(pause ? children.pause(handler) : children.detach(handler))
                            .isTrue();
                    awaitProblem(pause ? "paused" : "handler_detached", handler);
                }
            }
        }
    }

    private static <T> T pick(List<T> values, Random random) {
        return values.get(random.nextInt(values.size()));
    }

    /** Leaves the previous release running. */
    private void deploy(List<Class<?>> release) {
        trace.add("deploy " + release.stream().map(Class::getSimpleName).toList());
        releases.add(release);
        keepNewest("shop", 1);
        services.start("shop", release);
    }

    private List<Service> replicas(String name) {
        return services.running.stream()
                .filter(service -> service.name().equals(name))
                .toList();
    }

    private void keepNewest(String name, int count) {
        while (replicas(name).size() > count) {
            trace.add("stop oldest " + name);
            services.stop(replicas(name).get(0));
        }
    }

    private List<Object> publish() {
        List<Object> all = new ArrayList<>();
        for (Service service : services.running) {
            String id = "e" + rounds++;
            List<Object> events = new ArrayList<>(List.of(new Order(id), new Customer(id), new Invoice(id)));
            events.removeIf(event ->
                    service.handlers().stream().noneMatch(handler -> handler.takes.contains(event.getClass())));
            service.publish(events);
            all.addAll(events);
        }
        return all;
    }

    /** Returns the handlers that take one of the events, and have received it in no replica of their service. */
    private List<String> lacking(List<Object> events) {
        List<String> names = new ArrayList<>();
        for (Service service : services.running) {
            for (Recorder handler : service.handlers()) {
                List<Object> received = replicas(service.name()).stream()
                        .flatMap(replica -> replica.handlers().stream())
                        .filter(other -> other.name.equals(handler.name))
                        .flatMap(other -> other.received.stream())
                        .toList();
                if (events.stream()
                        .anyMatch(event -> handler.takes.contains(event.getClass()) && !received.contains(event))) {
                    names.add(handler.name);
                }
            }
        }
        return names;
    }

    private List<Problem> problems() {
        return services.running.get(0).problems();
    }

    private void awaitProblem(String kind, String subject) {
        eventually()
                .untilAsserted(() -> assertThat(problems())
                        .as("%s", trace)
                        .anyMatch(problem ->
                                problem.kind().equals(kind) && problem.subject().equals(subject)));
    }

    private List<String> explained() {
        return problems().stream()
                .filter(problem -> EXPLANATIONS.contains(problem.kind()))
                .map(Problem::subject)
                .toList();
    }

    private List<Service> declaring(String name) {
        return services.running.stream()
                .filter(service -> service.handlers().stream().anyMatch(handler -> handler.name.equals(name)))
                .toList();
    }

    /** Acts as an operator who reads the remedies, until the status is empty. */
    private void followRemedies() {
        eventually().pollInSameThread().untilAsserted(() -> {
            List<Problem> problems = problems();
            problems.forEach(this::follow);
            assertThat(problems).as("%s", trace).isEmpty();
        });
    }

    private void follow(Problem problem) {
        trace.add("fix " + problem.kind() + " " + problem.subject());
        List<Service> declaring = declaring(problem.subject());
        Fanout<?> fanout = services.running.get(0).fanout();
        Matcher command = COMMAND.matcher(problem.remedy());
        if (problem.remedy().contains("children().attach(\"" + problem.subject() + "\")")) {
            declaring.stream()
                    .limit(1)
                    .forEach(service -> service.fanout().children().attach(problem.subject()));
        } else if (problem.remedy().contains("Restart the process")) {
            for (Service service : declaring) {
                List<Class<?>> release = service.handlers().stream()
                        .<Class<?>>map(Object::getClass)
                        .toList();
                services.stop(service);
                services.start(service.name(), release);
            }
        } else if (problem.remedy().contains("rename the handler")
                && replicas("billing").stream().anyMatch(declaring::contains)) {
            keepNewest("billing", 0);
            services.start("billing", List.of(RenamedMail.class));
        } else if (command.find()) {
            switch (command.group(1)) {
                case "resume" -> fanout.children().resume(command.group(2));
                case "resolve" -> fanout.resolve(command.group(2), command.group(3));
                default -> {
                    if (declaring.isEmpty()) {
                        fanout.children().detach(command.group(2));
                    }
                }
            }
        }
    }
}
