// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Loads the classes that only the profiles {@code peers}, {@code sinks} and {@code startup} compile. */
final class Peers {

    private Peers() {}

    /** Returns the contenders whose simple class names the property {@code bench.peers} lists. */
    static List<Contender> load() {
        List<Contender> peers = new ArrayList<>();
        for (String name : System.getProperty("bench.peers", "").split(",", -1)) {
            if (!name.isBlank()) {
                peers.add(load(name.strip(), Contender.class));
            }
        }
        return peers;
    }

    /** Returns the comparison with Hibernate Search, if that library is on the class path. */
    static Optional<DocumentsFigure.Part> searchComparison() {
        if (Peers.class.getResource("/org/hibernate/search/mapper/orm/Search.class") == null) {
            return Optional.empty();
        }
        return Optional.of(load("SearchComparison", DocumentsFigure.Part.class));
    }

    /** Returns db-scheduler, if it is on the class path. This contender runs only in the group {@code flow}. */
    static Optional<Contender> scheduler() {
        if (Peers.class.getResource("/com/github/kagkarlsson/scheduler/Scheduler.class") == null) {
            return Optional.empty();
        }
        return Optional.of(load("DbSchedulerContender", Contender.class));
    }

    /** Returns db-scheduler as a contender of the group {@code jobs}, if it is on the class path. */
    static Optional<JobQueue.Factory> schedulerJobs() {
        return scheduler().map(present -> load("DbSchedulerJobs", JobQueue.Factory.class));
    }

    /** Returns fanout's Spring annotation, if Modulith is on the class path. It runs only in the group {@code handlers}. */
    static Optional<Contender> annotation() {
        if (Peers.class.getResource("/org/springframework/modulith/events/ApplicationModuleListener.class") == null) {
            return Optional.empty();
        }
        return Optional.of(load("AnnotationContender", Contender.class));
    }

    /** Returns the group {@code transactions}, if Modulith is on the class path. */
    static Optional<Figure> transactions() {
        return annotation().map(present -> load("TransactionsFigure", Figure.class));
    }

    /** Returns the group {@code tables}, if the profile {@code peers} has added the Spring starter. */
    static Optional<Figure> tables() {
        return annotation().map(present -> load("TablesFigure", Figure.class));
    }

    /** Returns the group {@code features}, if the profile {@code peers} has added the Spring starter. */
    static Optional<Figure> features() {
        return annotation().map(_ -> load("FeaturesFigure", Figure.class));
    }

    /** Returns the group {@code sinks}, if its profile has put it and the sinks on the class path. */
    static Optional<Figure> sinks() {
        if (Peers.class.getResource("/dev/fanout/kafka/KafkaSink.class") == null) {
            return Optional.empty();
        }
        return Optional.of(load("SinksFigure", Figure.class));
    }

    /** Returns the group {@code startup}, if its profile has built the applications. */
    static Optional<Figure> startup() {
        if (System.getProperty("bench.startup.applications", "").isBlank()) {
            return Optional.empty();
        }
        return Optional.of(load("StartupFigure", Figure.class));
    }

    private static <T> T load(String name, Class<T> type) {
        try {
            return Class.forName(Peers.class.getPackageName() + "." + name)
                    .asSubclass(type)
                    .getDeclaredConstructor()
                    .newInstance();
        } catch (ReflectiveOperationException e) {
            throw new IllegalArgumentException("there is no contender " + name + "; build with -Ppeers", e);
        }
    }
}
