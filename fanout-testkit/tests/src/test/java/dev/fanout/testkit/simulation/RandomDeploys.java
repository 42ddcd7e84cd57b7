// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.StartRefusedException;
import dev.fanout.Status;
import dev.fanout.testkit.simulation.Deployments.Published;
import dev.fanout.testkit.simulation.Deployments.Replica;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.stream.Collectors;

/**
 * Deploys and rolls back random releases of two services, whose streams the planner selects. Old and new replicas publish beside each
 * other. A service keeps its declared streams, and its handlers come, go, and gain or lose entity types.
 */
public final class RandomDeploys implements LongFunction<Optional<String>> {

    static final int STEPS = 8;

    private static final List<String> STREAMS = List.of(
            "",
            "",
            "",
            "orders.entities=order",
            "orders.entities=order people.entities=customer",
            "sales.entities=customer,order",
            "order.partitions=2",
            "order.lane=1");

    private static final List<String> OPTIONS = List.of("", "", ":queue", ":joins", ":history", ":model", ":beginning");

    /** The first violation of a seed, if any, and what the seed has drawn. */
    record Result(
            Optional<Invariant> violated,
            String trace,
            int deploys,
            int rollbacks,
            int refusals,
            int moves,
            int delivered) {}

    /** Returns the sentence of the first invariant that was violated. */
    @Override
    public Optional<String> apply(long seed) {
        return run(seed).violated().map(Invariant::sentence);
    }

    static Result run(long seed) {
        try (Deployments deployments = new Deployments(seed)) {
            return new Run(new Random((seed + 3) * 0x9e3779b97f4a7c15L), deployments).all();
        }
    }

    private static final class Run {
        private final Random random;
        private final Deployments deployments;
        private final List<String> trace = new ArrayList<>();
        private final Map<String, String> streams = new HashMap<>();
        private final Map<String, String> options = new HashMap<>();
        private final Map<String, List<String>> releases = new HashMap<>();
        /** The handlers and events that an old replica's filter may have rejected, which the status must then report. */
        private final Set<List<String>> rejected = new HashSet<>();

        private Optional<Invariant> violated = Optional.empty();
        private int deploys;
        private int rollbacks;
        private int refusals;
        private int moves;
        private int delivered;

        Run(Random random, Deployments deployments) {
            this.random = random;
            this.deployments = deployments;
        }

        Result all() {
            for (int step = 0; step < STEPS && violated.isEmpty(); step++) {
                String service = random.nextInt(3) == 0 ? "crm" : "shop";
                List<String> earlier = releases.computeIfAbsent(service, _ -> new ArrayList<>());
                boolean rollsBack = earlier.size() > 1 && random.nextInt(3) == 0;
                String text = rollsBack ? earlier.get(earlier.size() - 2) : draw(service);
                trace.add((rollsBack ? "roll back " : "deploy ") + text);
                if (deploy(Release.parse(text))) {
                    earlier.add(text);
                    deploys++;
                    rollbacks += rollsBack ? 1 : 0;
                }
            }
            return new Result(violated, String.join("\n", trace), deploys, rollbacks, refusals, moves, delivered);
        }

        /** Each service has a handler of customers, and a projection that takes every event of a stream with one entity type. */
        private String draw(String service) {
            String declared = streams.computeIfAbsent(service, _ -> pick(STREAMS));
            List<String> words = new ArrayList<>(List.of(service, declared, service + "-greet(customer)"));
            String tapped =
                    declared.contains("orders.") ? "orders" : declared.contains("sales.") ? "sales" : "customer";
            words.add(service + "-tap@" + tapped + " " + tapped + ".lane=0");
            for (String name : List.of(service + "-a", service + "-b")) {
                String types =
                        Release.TYPES.stream().filter(_ -> random.nextBoolean()).collect(Collectors.joining(","));
                if (!types.isEmpty()) {
                    words.add(name + "(" + types + ")" + options.computeIfAbsent(name, _ -> pick(OPTIONS)));
                }
            }
            return String.join(" ", words);
        }

        private boolean deploy(Release release) {
            List<Replica> old = deployments.running(release.service());
            Replica next;
            try {
                next = deployments.start(release);
            } catch (StartRefusedException refusal) {
                refusals++;
                trace.add("  refused: " + refusal.getMessage());
                expect(refusal.remedy().isPresent(), Invariant.PLANNED_STREAMS, "the refusal has no remedy");
                check(publish());
                return false;
            }
            trace.add("  streams: " + next.plan().ofReaders());
            old.forEach(replica -> replica.plan()
                    .ofReaders()
                    .forEach((reader, stream) -> moves +=
                            next.plan().ofReaders().getOrDefault(reader, stream).equals(stream) ? 0 : 1));
            List<Published> events = publish();
            for (Replica replica : old) {
                for (Release.Handler handler : replica.release().handlers()) {
                    events.stream()
                            .filter(event -> !handler.types().contains(event.type()))
                            .forEach(event -> rejected.add(List.of(handler.name(), event.id())));
                }
            }
            deployments.pass(Duration.ofMillis(random.nextInt(3_000)));
            old.forEach(deployments::stop);
            events.addAll(publish());
            check(events);
            return true;
        }

        private List<Published> publish() {
            List<Published> events = new ArrayList<>();
            deployments.running().forEach(replica -> events.addAll(deployments.publish(replica)));
            return events;
        }

        private void check(List<Published> events) {
            for (Replica replica : deployments.running()) {
                for (Release.Handler handler : replica.release().handlers()) {
                    events.stream()
                            .filter(event -> handler.types().contains(event.type()))
                            .forEach(event -> checkDelivered(replica.release(), handler, event));
                }
            }
            deployments.pass(Duration.ofSeconds(1));
            for (Replica replica : deployments.running()) {
                replica.release().taps().forEach((tap, stream) -> checkTap(tap, stream, events));
            }
        }

        private void checkDelivered(Release release, Release.Handler handler, Published event) {
            // A publisher's declared stream may be unknown to another service. The status then reports that.
            boolean isForeign = !streams.get(event.service()).equals(streams.get(release.service()))
                    && streams.get(event.service()).matches(".*entities=\\S*" + event.type() + ".*");
            for (int second = 0; second < 60 && violated.isEmpty(); second++) {
                if (deployments.awaitReceived(handler.name(), event, Duration.ofSeconds(1))) {
                    delivered++;
                    return;
                }
                if ((isForeign && isReported(handler.name(), "events_not_routed"))
                        || (rejected.contains(List.of(handler.name(), event.id()))
                                && isReported(handler.name(), "needs_rebuild"))) {
                    return;
                }
            }
            expect(
                    false,
                    Invariant.PLANNED_STREAMS,
                    handler.name() + " lacks " + event + ": "
                            + deployments.problems().stream()
                                    .map(Status.Problem::summary)
                                    .toList());
        }

        private boolean isReported(String handler, String kind) {
            return deployments.problems().stream()
                    .anyMatch(problem ->
                            problem.kind().equals(kind) && problem.subject().equals(handler));
        }

        private void checkTap(String tap, String stream, List<Published> events) {
            List<String> own = switch (stream) {
                case "orders" -> List.of("order");
                case "sales" -> List.of("customer", "order");
                default -> List.of(stream);
            };
            for (Published event : events) {
                expect(
                        own.contains(event.type()) || !deployments.hasReceived(tap, event),
                        Invariant.OTHER_READERS,
                        tap + " has received " + event);
            }
        }

        private void expect(boolean holds, Invariant invariant, String observation) {
            if (!holds && violated.isEmpty()) {
                violated = Optional.of(invariant);
                trace.add("  violated: " + observation);
            }
        }

        private String pick(List<String> values) {
            return values.get(random.nextInt(values.size()));
        }
    }
}
