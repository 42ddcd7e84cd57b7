// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Appended;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Filter;
import dev.fanout.Subscriber;
import dev.fanout.Subscription;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The workload of {@link Use#SUBSCRIPTIONS}. Two clients subscribe, one of them to the child stream if there is one. A client
 * resumes from its token in another process at random, and when its process ends. {@link SubscriberModel} has the checks.
 */
final class SubscriptionWorkload implements FeatureWorkload {
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(1);

    private final SimulationContext context;
    private final List<Client> clients = new ArrayList<>();

    SubscriptionWorkload(SimulationContext context) {
        this.context = context;
    }

    @Override
    public void start(Cluster cluster) {
        boolean forwards = context.options().children().contains(Child.COPIER);
        clients.add(new Client(cluster, Child.ASSETS, EntityRef.DEFAULT_TENANT));
        clients.add(new Client(cluster, forwards ? Child.COPIES : Child.ASSETS, null));
        clients.forEach(Client::scheduleStep);
    }

    @Override
    public void applicationCommitted(Appended appended) {
        clients.forEach(client -> client.model.committed(appended));
    }

    @Override
    public Optional<String> unfinished() {
        return clients.stream()
                .flatMap(client -> client.model.missing().stream())
                .findFirst();
    }

    @Override
    public void check() {
        clients.forEach(client -> client.finished = true);
    }

    private record Session(Node node, Subscription subscription) {}

    private final class Client implements Subscriber {
        private final Cluster cluster;
        private final String stream;
        private final @Nullable String tenant;
        private final SubscriberModel model;
        private @Nullable Session session;
        private @Nullable String resumeToken;
        private boolean inCall;
        private boolean finished;

        Client(Cluster cluster, String stream, @Nullable String tenant) {
            this.cluster = cluster;
            this.stream = stream;
            this.tenant = tenant;
            this.model = new SubscriberModel(context, stream, tenant);
        }

        void scheduleStep() {
            context.schedule(context.randomDuration(LONGEST_PAUSE), () -> {
                if (!finished) {
                    readStaleness();
                    if (!inCall && shouldMove()) {
                        context.tryRequest(this::move);
                    }
                    scheduleStep();
                }
            });
        }

        private boolean shouldMove() {
            if (session == null || !session.node().isServing()) {
                return true;
            }
            // A reader that misses a notification relies on its poll, which is hourly in a patient run.
            return context.isInjectingFaults()
                    ? context.random().nextInt(12) == 0
                    : context.options().patient() && model.missing().isPresent();
        }

        private void move() {
            if (session != null) {
                resumeToken = session.subscription().token();
                session.subscription().stop(Duration.ZERO);
                session = null;
            }
            Node node = cluster.randomNode()
                    .filter(one ->
                            !one.process().isStopped() && context.random().nextInt(4) > 0)
                    .orElse(cluster.appendOnlyNode());
            session = new Session(node, node.fanout().subscribe(stream, Filter.anyType(), tenant, resumeToken, this));
            model.subscribed();
        }

        private void readStaleness() {
            if (session != null && session.node().isServing()) {
                model.reported(session.subscription().staleness());
            }
        }

        @Override
        public void onEvent(Event event, String token) {
            if (session != null && context.injects(Fault.SLOW_CHILDREN, 0.01)) {
                inCall = true;
                session.node().process().takeTime(context.randomDuration(LONGEST_PAUSE));
                inCall = false;
            }
            readStaleness();
            model.received(event);
        }

        @Override
        public void onGap(Gap gap, String token) {
            model.receivedGap();
        }
    }
}
