// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.StartRefusedException;
import dev.fanout.Store;
import dev.fanout.StreamSpec.Partitioner;
import dev.fanout.Work;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.InclusionRules;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Lifecycle;
import dev.fanout.internal.store.Lifecycle.AddedRoute;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.Totals;
import dev.fanout.postgres.internal.platform.SystemPlatform;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A node's store on a {@link MemoryDatabase}. It passes the same contract tests as the PostgreSQL store and uses {@link
 * MemoryTransaction} as its transaction handle. This class is thread-safe.
 */
public final class MemoryStore extends Store<MemoryTransaction> {

    private static final Duration LAST_WAKE = Duration.ofSeconds(5);

    private final MemoryDatabase database;
    private final NodeConnection nodeConnection;
    private final Platform platform;
    private final boolean ownsPlatform;
    private final StoreConfig storeConfig = new StoreConfig();
    private final MemoryNotifications notifications;
    private final MemoryAppends appends;
    private final MemoryAttachments attachments;
    private final MemoryInclusions inclusions;
    private volatile List<AddedRoute> added = List.of();
    private final Storage<MemoryTransaction> storage;
    private final AtomicBoolean taken = new AtomicBoolean();

    private MemoryStore(MemoryDatabase database, Platform platform, boolean ownsPlatform) {
        this.database = database;
        this.platform = platform;
        this.ownsPlatform = ownsPlatform;
        this.nodeConnection = new NodeConnection(database);
        this.notifications = new MemoryNotifications(database, nodeConnection, platform);
        this.appends = new MemoryAppends(database, nodeConnection, storeConfig);
        MemoryLog log = new MemoryLog(database, nodeConnection, storeConfig);
        MemoryQueues queues = new MemoryQueues(database, nodeConnection, storeConfig);
        MemoryRebuildRecords rebuilds = new MemoryRebuildRecords(database, nodeConnection);
        MemoryLeases leases = new MemoryLeases(database, nodeConnection, notifications, storeConfig, platform);
        this.attachments = new MemoryAttachments(database, nodeConnection, rebuilds);
        this.inclusions = new MemoryInclusions(database, nodeConnection, rebuilds);
        this.storage = new Storage<>(
                new MemoryLifecycle(),
                platform,
                appends,
                new MemoryTimers(database, nodeConnection, appends),
                new MemoryOutbox(database, nodeConnection, storeConfig, notifications),
                log,
                attachments,
                attachments,
                inclusions,
                new MemoryRepartitioning(database, nodeConnection),
                new MemoryCursors(database, nodeConnection, storeConfig),
                new MemoryParked(database, nodeConnection, storeConfig),
                new MemoryEventAttempts(database, nodeConnection),
                new MemoryEventRequests(database, nodeConnection),
                new MemoryEventOutcomes(database, nodeConnection),
                new MemoryDocumentChanges(database, nodeConnection),
                queues,
                new MemoryClaims(database, nodeConnection, storeConfig),
                new MemoryInstanceControls(database, nodeConnection),
                new MemoryItemRetries(database, nodeConnection),
                new MemoryBlocks(database, nodeConnection, storeConfig),
                new MemoryRateLimits(database, nodeConnection),
                new MemoryHistory(database, nodeConnection, storeConfig),
                new MemoryPruning(database, nodeConnection),
                rebuilds,
                new MemoryOrderedHistory(database, nodeConnection, storeConfig),
                new MemoryGains(database, nodeConnection),
                new MemoryRebuildRequests(database, nodeConnection),
                new MemoryAuditRecords(database, nodeConnection, storeConfig),
                new MemoryRetention(database, nodeConnection),
                new MemoryErasures(database, nodeConnection, appends, platform),
                new MemoryLagStore(database, nodeConnection),
                new MemoryFailureFacts(database, nodeConnection),
                leases,
                notifications,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

    static MemoryStore withOwnThreads(MemoryDatabase database) {
        return new MemoryStore(database, SystemPlatform.create("memory"), true);
    }

    static MemoryStore onPlatform(MemoryDatabase database, Platform platform) {
        return new MemoryStore(database, platform, false);
    }

    /**
     * Creates a store with its own database, for single-node tests.
     *
     * @return the store
     */
    public static MemoryStore create() {
        return MemoryDatabase.create().connect();
    }

    /**
     * Returns the database that this node shares with others.
     *
     * @return the database
     */
    public MemoryDatabase database() {
        return database;
    }

    /** Drops and re-establishes the connection that receives notifications and holds lanes. */
    public void reconnect() {
        notifications.reconnect();
    }

    /**
     * Simulates a network partition: every call fails and no notifications arrive. The server does not detect it, so
     * the node's lanes stay held until {@link #mend()} is called or the store is closed.
     */
    public void cut() {
        synchronized (database) {
            nodeConnection.cut(true);
            notifications.disconnected();
        }
    }

    /** Restores this node's connection to the database. */
    public void mend() {
        synchronized (database) {
            nodeConnection.cut(false);
            notifications.reconnect();
        }
    }

    /** @hidden */
    @Override
    @SuppressWarnings("InvalidBlockTag") // Javadoc knows @hidden
    protected Storage<MemoryTransaction> storage() {
        return storage;
    }

    private final class MemoryLifecycle implements Lifecycle<MemoryTransaction> {

        @Override
        public void take() {
            if (taken.getAndSet(true)) {
                throw new StartRefusedException(
                        "the store already serves an engine, or did: make one store for each engine");
            }
        }

        @Override
        public Layout open(Declaration declaration) {
            Layout layout = nodeConnection.write(() -> {
                Layout before = database.layout.layout();
                InclusionRules.moves(before, declaration).forEach(inclusions::move);
                declaration.children().forEach(attachments::renameIfDue);
                database.gains.beforeOpening(declaration);
                for (Layout.Attachment attachment : database.layout.open(declaration)) {
                    attachments.begin(attachment, fromBeginning(attachment, declaration));
                    declaration.children().stream()
                            .filter(child -> child.name().equals(attachment.child()))
                            .forEach(child -> database.gains.attached(attachment, child, null));
                }
                revokeLaneLeases(before, database.layout.layout());
                added = AddedRoute.of(declaration.streams(), before);
                inclusions.include(declaration.streams());
                return database.layout.layout();
            });
            storeConfig.with(declaration.codec(), declaration.settings());
            return layout;
        }

        @Override
        public void checkMayRun(List<Totals> totals) {
            nodeConnection.read(database.layout::layout);
        }

        @Override
        public List<AddedRoute> addedRoutes() {
            return added;
        }

        @Override
        public void checkMayErase() {
            // This store skips no check when it opens.
        }

        @Override
        public void resetProjection(Work<MemoryTransaction, ?> reset) throws Exception {
            appends.inTransaction(reset);
        }

        @Override
        public void close() {
            notifications.stop();
            if (ownsPlatform) {
                platform.shutdown(LAST_WAKE);
            }
        }
    }

    /**
     * Revokes the lane leases of new tenant-partitioned streams. As in PostgreSQL, a relay must know whether its lane
     * assigns tenant sequence numbers.
     */
    private void revokeLaneLeases(Layout before, Layout after) {
        after.streams().stream()
                .filter(stream -> stream.partitioner() == Partitioner.TENANT
                        && before.stream(stream.no()).isEmpty())
                .map(Layout.Stream::lane)
                .distinct()
                .forEach(lane -> database.leases.free("lane/" + lane));
    }

    private static boolean fromBeginning(Layout.Attachment attachment, Declaration declaration) {
        return declaration.children().stream()
                .anyMatch(child -> child.name().equals(attachment.child()) && child.fromBeginning());
    }
}
