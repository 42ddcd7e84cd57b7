// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Reads stored state for diagnostics and operator tools. It changes nothing, and needs neither declarations nor a
 * running node.
 *
 * <p>Thread-safe. Every method throws {@link StoreUnavailableException} if the database is unreachable, {@link
 * ClosedException} if the engine is closed, and {@link NullPointerException} for a null argument.
 */
public interface Inspector {

    /** What a child delivers to. */
    enum Kind {
        /** A projection into an external store, whether or not it is self-gated. */
        PROJECTION,
        /** A projection that commits together with its checkpoint. */
        TRANSACTIONAL,
        /** The instances of a queue. */
        QUEUE,
        /** A child stream. */
        STREAM
    }

    /**
     * The streams, children and nodes of all processes, each ordered by name.
     *
     * @param streams the streams
     * @param children the children, including detached ones
     * @param nodes the registered nodes; a node that crashed stays listed until another node removes it
     */
    record Topology(List<Stream> streams, List<Child> children, List<Node> nodes) {

        /** Copies the lists. */
        public Topology {
            streams = List.copyOf(streams);
            children = List.copyOf(children);
            nodes = List.copyOf(nodes);
        }
    }

    /**
     * A stored stream.
     *
     * @param name the stream's name
     * @param entityTypes the entity types that are routed to it
     * @param partitions the number of partitions that it publishes to now
     * @param lane the lane that publishes it
     * @param retention the minimum time for which its records are kept
     */
    record Stream(String name, Set<String> entityTypes, int partitions, int lane, Duration retention) {

        /** Copies and sorts the set. */
        public Stream {
            entityTypes = Collections.unmodifiableSet(new TreeSet<>(entityTypes));
        }
    }

    /**
     * A stored child.
     *
     * @param stored its name, stream and state
     * @param kind what it delivers to
     * @param target the stream that it publishes to, if it is of kind {@link Kind#STREAM}
     * @param owners the name of the node that holds the lease, for each owned partition that the child reads now. A node
     *     that crashed keeps its leases until another node takes over
     */
    record Child(Children.Child stored, Kind kind, Optional<String> target, Map<Integer, String> owners) {

        /** Copies and sorts the map. */
        public Child {
            owners = Collections.unmodifiableMap(new TreeMap<>(owners));
        }
    }

    /**
     * A registered node.
     *
     * @param name the node's name
     * @param children the children that it can run
     */
    record Node(String name, Set<String> children) {

        /** Copies and sorts the set. */
        public Node {
            children = Collections.unmodifiableSet(new TreeSet<>(children));
        }
    }

    /**
     * A registered node and its work. A node is dead once its heartbeat has not changed for its lease length, so it takes
     * two readings to tell.
     *
     * @param number identifies the node; a restarted process gets a new number, even with the same name
     * @param name the node's name
     * @param schemaVersion the last migration that its release of fanout knows; empty for a store without migrations
     * @param heartbeat a counter that the node raises while it runs
     * @param leaseLength the node's {@link Settings#leaseLength()}
     * @param children the children that it can run
     * @param leases the resources that it owns: {@code lane/<n>}, {@code child/<name>/<partition>}, {@code
     *     rebuild/<name>}, {@code audit/<name>} and {@code retention}
     */
    record NodeStatus(
            long number,
            String name,
            OptionalInt schemaVersion,
            long heartbeat,
            Duration leaseLength,
            Set<String> children,
            Set<String> leases) {

        /** Copies and sorts the sets. */
        public NodeStatus {
            children = Collections.unmodifiableSet(new TreeSet<>(children));
            leases = Collections.unmodifiableSet(new TreeSet<>(leases));
        }
    }

    /** {@return the registered nodes, ordered by name; a node that crashed stays listed until another node removes it} */
    List<NodeStatus> nodes();

    /** {@return the time on the database's clock, which dates parked entities and dead items; never empty} */
    Optional<Instant> databaseTime();

    /**
     * How far an entity's events have reached one child.
     *
     * @param child the child's name
     * @param appliedVersion the highest version that the child has checkpointed, or 0 for none. A queue has then passed
     *     the event to its instances, and a child stream has forwarded it
     * @param state the state of the entity's latest event that was appended towards this child
     */
    record Delivery(String child, long appliedVersion, State state) {

        /** The state of an entity's latest event in one child. */
        public enum State {
            /** The child has applied the event. */
            APPLIED,
            /**
             * The event is in the outbox, in the child's backlog, or held by a child upstream. A child that is over
             * 10,000 records behind in the entity's partition also reports this instead of {@link #EXCLUDED}.
             */
            PENDING,
            /** The event is pending and the child is paused. */
            PAUSED,
            /** The child has parked the entity. */
            PARKED,
            /** The child is being rebuilt and has not applied the event. */
            REBUILDING,
            /**
             * The child has not applied the event and will not receive it: a filter excluded it, it was discarded or
             * lost, or it was published before the child was attached.
             */
            EXCLUDED,
            /**
             * The handler has used up its attempts, and its fallback has handled the event.
             *
             * @since 0.13.0
             */
            FELL_BACK
        }
    }

    /**
     * A page of a stream's records.
     *
     * @param records the records, oldest first; each entity's events are in version order
     * @param next the URL-safe position from which to continue, also if there are no records
     * @param gap whether records since the given position may be missing, because retention has removed them or the
     *     database was restored
     */
    record Tail(List<Published> records, String next, boolean gap) {

        /**
         * Creates a page without a gap.
         *
         * @param records the records, oldest first
         * @param next the position from which to continue
         */
        public Tail(List<Published> records, String next) {
            this(records, next, false);
        }

        /** Copies the list. */
        public Tail {
            records = List.copyOf(records);
        }
    }

    /**
     * A record of a stream.
     *
     * @param partition its partition
     * @param position its position in the partition
     * @param at the time of publication, by the database's clock
     * @param event the event, upcast as in {@link Fanout#history(EntityRef)}
     */
    record Published(int partition, long position, Instant at, Event event) {}

    /**
     * The state of a definition of the module {@code fanout-documents}.
     *
     * @param name the definition's name, which is also that of its stream
     * @param documents the number of documents that exist
     * @param changes the published changes and events that are not yet resolved
     * @param late the age of the oldest change that has not reached all its documents
     * @param refreshedAt the end of the last complete refresh; empty until the backfill has finished
     * @param refreshes the number of unfinished backfills, refreshes and large changes
     * @param refreshDone how many documents those have loaded
     * @param refreshTotal how many documents those that have started will load in all
     * @param heldDeletions the deletions that wait for {@link Rebuilds#confirmDocumentDeletions}
     * @param failing the number of documents that cannot be loaded or appended
     * @param sweepAge the time since the last complete sweep ended; empty if none has
     * @param sweepRepairs how many documents all sweeps have repaired because no recorded change explained a difference
     */
    record DocumentStatus(
            String name,
            long documents,
            long changes,
            Duration late,
            Optional<Instant> refreshedAt,
            long refreshes,
            long refreshDone,
            long refreshTotal,
            long heldDeletions,
            long failing,
            Optional<Duration> sweepAge,
            long sweepRepairs) {}

    /**
     * An unfinished refresh of documents.
     *
     * @param number identifies it among the refreshes of all definitions
     * @param reason {@code backfill}, {@code definition}, {@code missed}, {@code change}, {@code retry} or {@code request}
     * @param state {@code waiting}, {@code running} or {@code held}
     * @param done how many documents it has loaded
     * @param total how many documents it loads in all; 0 while it is waiting
     * @param heldDeletions its deletions that wait for confirmation
     * @param requestedAt the time of the request, by the database's clock
     * @param error why it cannot list its ids
     */
    record DocumentRefresh(
            long number,
            String reason,
            String state,
            long done,
            long total,
            long heldDeletions,
            Instant requestedAt,
            Optional<String> error) {

        /** {@return whether a caller requested it; the other refreshes must finish for the documents to be right} */
        public boolean isCancellable() {
            return reason.equals("request");
        }
    }

    /** {@return the documents definitions that any process has stored, ordered by name} */
    List<DocumentStatus> documents();

    /**
     * Reads the unfinished refreshes of a documents definition.
     *
     * @param definition the definition's name
     * @param limit the maximum number, 1 or more
     * @return the refreshes, held and failing ones first and otherwise oldest first; empty for an unknown definition
     * @throws IllegalArgumentException if the limit is not positive
     */
    List<DocumentRefresh> documentRefreshes(String definition, int limit);

    /**
     * Sums up the items of every attached or paused queue in one query, which is cheap enough to poll. It counts up to
     * 100,000 items of a queue, and examines at least 1,000 of its instances.
     *
     * @return the statistics, ordered by name
     */
    List<Queue.Statistics> queues();

    /** {@return the stored streams, children and nodes} */
    Topology topology();

    /**
     * Reads how far an entity's events have reached each child, also through child streams.
     *
     * @param entity the entity
     * @return one result for each attached or paused child on the path of the entity's stored events, ordered by name;
     *     empty if the entity does not exist
     */
    List<Delivery> deliveries(EntityRef entity);

    /**
     * Reads a stream's latest records, or those that follow an earlier page. It does not wait for new records. Following
     * continues across a repartition, and reports lost records with {@link Tail#gap()}. To follow a stream in an
     * application, use {@link Fanout#subscribe(String, Filter, Subscriber)}.
     *
     * @param stream the stream's name
     * @param from an empty string for the last records, or {@link Tail#next()} of the previous page
     * @param limit the maximum number of records, 1 or more; capped at {@link Settings#slabRecords()}
     * @return the page; if {@code from} is a position, a short page does not mean that no more records exist
     * @throws IllegalArgumentException if the stream does not exist, {@code from} is not a position in it, or the limit
     *     is not positive
     */
    Tail tail(String stream, String from, int limit);

    /**
     * Reads the status repeatedly until its states are conclusive. Use it in a short-lived process such as a monitoring
     * check, where {@link Fanout#status()} has no earlier readings to compare with.
     *
     * <p>A lag is {@link Status.State#STUCK} if it is {@linkplain LagLimits#late() late} and does not shrink during the
     * observation, if no node that can run the child sends a heartbeat, or if no relay polls the lane.
     *
     * <p>On a healthy system this method blocks until the nodes' next heartbeat. It blocks for about one {@link
     * Settings#leaseLength()} if a lag is late or a node is silent. An interrupt ends the observation early, with the
     * thread's interrupt flag set.
     *
     * @return the last reading
     */
    Status observeStatus();

    /**
     * Lists everything that needs an operator's attention: the {@linkplain Status#problems() reported problems}, and
     * those of the nodes, lanes, children, rebuilds and queues. The command line, the console and Actuator show this
     * list. It takes a few queries, whose number does not grow with the number of healthy children.
     *
     * <p>A node that crashed and is still registered is recognized after {@link #observeStatus()}, or by two calls
     * that are a lease length apart.
     *
     * @param status a recent result of {@link Fanout#status()} or {@link #observeStatus()}
     * @return the problems, errors first, and within a severity each cause before its consequences
     */
    List<Status.Problem> problems(Status status);

    /**
     * Returns the worst severity among the {@link #problems}.
     *
     * @param status a recent result of {@link Fanout#status()} or {@link #observeStatus()}
     * @return the worst severity, which can be advice; empty if there is no problem
     */
    default Optional<Status.Severity> worstSeverity(Status status) {
        return problems(status).stream().map(Status.Problem::severity).max(Comparator.naturalOrder());
    }

    /**
     * Returns whether a problem is {@linkplain Status.Severity#ADVICE advice}.
     *
     * @param problem one of the {@link #problems}
     * @return true if that is its severity
     */
    default boolean isAdvice(Status.Problem problem) {
        return problem.severity() == Status.Severity.ADVICE;
    }
}
