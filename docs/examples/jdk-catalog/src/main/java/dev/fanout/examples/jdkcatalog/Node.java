// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.jdkcatalog;

import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.ChildSpec;
import dev.fanout.Children;
import dev.fanout.Fanout;
import dev.fanout.FanoutListener;
import dev.fanout.Projection;
import dev.fanout.Settings;
import dev.fanout.TransactionalProjection;
import dev.fanout.postgres.PostgresStore;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeoutException;
import javax.sql.DataSource;

/** One engine and what belongs to it in this process. It appends from the start, and runs once it is started. */
final class Node implements AutoCloseable {

    static final String STREAM = "assets";
    static final String SEARCH = "search";
    static final String PACKAGES = "packages";
    static final int PARTITIONS = 4;

    static final String MIRROR = "mirror";
    static final String AUDIT = "audit";
    static final String LATER = "later";
    static final String BROKEN = "broken";
    static final String REVIEWS = "reviews";
    static final Duration DELAY = Duration.ofSeconds(3);

    /** How long a dead node is waited for: five seconds instead of ten, since this is also a show. */
    static final Duration LEASE = Duration.ofSeconds(5);

    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private static final Settings SETTINGS = Settings.defaults()
            .heartbeatInterval(Duration.ofMillis(500))
            .leaseLength(LEASE)
            .reconcileInterval(Duration.ofMillis(250));

    private final Fanout<Connection> fanout;
    private final IndexCopies index;
    private final Assets assets;
    private final Deliveries deliveries;

    private Node(Fanout<Connection> fanout, IndexCopies index, Assets assets, Deliveries deliveries) {
        this.fanout = fanout;
        this.index = index;
        this.assets = assets;
        this.deliveries = deliveries;
    }

    /** The declarations, which are the same in every process. */
    static Fanout<Connection> declare(
            String name,
            DataSource dataSource,
            Projection search,
            TransactionalProjection<Connection> packages,
            FanoutListener listener) {
        return Fanout.builder(PostgresStore.of(dataSource)).stream(
                        STREAM, s -> s.entities(Assets.TYPE).partitions(PARTITIONS))
                .stream(MIRROR, s -> s.partitions(2))
                .child(SEARCH, c -> c.of(STREAM).selfGated(search))
                .child(PACKAGES, c -> c.of(STREAM).transactional(packages))
                .settings(SETTINGS)
                .listener(listener)
                .nodeName(name)
                .build();
    }

    static Node build(String name, DataSource dataSource, Path indexPath) {
        IndexCopies index = new IndexCopies(indexPath);
        Deliveries deliveries = new Deliveries();
        Fanout<Connection> fanout = declare(name, dataSource, index, new PackageTable(), deliveries);
        return new Node(fanout, index, new Assets(dataSource, fanout), deliveries);
    }

    /** Attaches, while it runs: a child stream and what hangs on it, a child that waits, a broken one, and a queue. */
    void attachMore(BrokenTrail broken) {
        Children<Connection> children = fanout.children();
        children.attach(child("to-mirror").of(STREAM).fromBeginning().stream(MIRROR));
        children.attach(child(AUDIT).of(MIRROR).fromBeginning().transactional(new Trail(AUDIT)));
        children.attach(child(LATER).of(STREAM).delay(DELAY).transactional(new Trail(LATER)));
        children.attach(child(BROKEN).of(STREAM).transactional(broken));
        children.attach(child(REVIEWS).of(STREAM).queue());
    }

    private static ChildSpec<Connection> child(String name) {
        return ChildSpec.named(name);
    }

    Node start() {
        fanout.start();
        return this;
    }

    Fanout<Connection> fanout() {
        return fanout;
    }

    /** The copy of the index that searches are to use at present. */
    SearchIndex index() {
        return index.serving();
    }

    Assets assets() {
        return assets;
    }

    Deliveries deliveries() {
        return deliveries;
    }

    /** Waits until both children have got all that this node has appended. */
    void awaitDelivered() throws InterruptedException, TimeoutException {
        for (String child : List.of(SEARCH, PACKAGES)) {
            deliveries.await(child, assets.appended(), PATIENCE);
        }
    }

    /** Waits until a child has applied all of these. */
    void awaitApplied(String child, Collection<Appended> all) {
        all.forEach(one -> await(child, one, Applied.APPLIED));
    }

    /** Waits until a child has done with an event, and checks what has become of it. */
    void await(String child, Appended one, Applied expected) {
        Applied seen = fanout.awaitApplied(child, one, PATIENCE);
        if (seen != expected) {
            throw new IllegalStateException(
                    child + " within " + PATIENCE + ": " + one.entity() + " is " + seen + ", not " + expected);
        }
    }

    @Override
    public void close() throws IOException {
        fanout.close();
        index.close();
    }
}
