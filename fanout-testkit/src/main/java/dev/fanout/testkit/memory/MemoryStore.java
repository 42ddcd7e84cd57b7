// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.StartRefusedException;
import dev.fanout.StreamSpec.Partitioner;
import dev.fanout.internal.store.AcceptedLosses;
import dev.fanout.internal.store.AddedRoutes;
import dev.fanout.internal.store.Appends;
import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.AuditRecords;
import dev.fanout.internal.store.BoundedUnparking;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.CrashNotes;
import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.DeclaredDelays;
import dev.fanout.internal.store.ErasureEvidence;
import dev.fanout.internal.store.Erasures;
import dev.fanout.internal.store.EventAttempts;
import dev.fanout.internal.store.EventDiscards;
import dev.fanout.internal.store.Extensions;
import dev.fanout.internal.store.FailureFacts;
import dev.fanout.internal.store.FilterHistories;
import dev.fanout.internal.store.Gains;
import dev.fanout.internal.store.GateCommits;
import dev.fanout.internal.store.History;
import dev.fanout.internal.store.HistoryPolicies;
import dev.fanout.internal.store.Inclusions;
import dev.fanout.internal.store.InstanceControls;
import dev.fanout.internal.store.InstanceProbes;
import dev.fanout.internal.store.ItemRetries;
import dev.fanout.internal.store.Lag;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Log;
import dev.fanout.internal.store.LogHeads;
import dev.fanout.internal.store.LogProbes;
import dev.fanout.internal.store.Notifications;
import dev.fanout.internal.store.OrderedBatches;
import dev.fanout.internal.store.OrderedHistory;
import dev.fanout.internal.store.Outbox;
import dev.fanout.internal.store.Parked;
import dev.fanout.internal.store.ParkedSelections;
import dev.fanout.internal.store.PendingChanges;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.Queues;
import dev.fanout.internal.store.RateLimitRecords;
import dev.fanout.internal.store.RebuildRequests;
import dev.fanout.internal.store.Repartitioning;
import dev.fanout.internal.store.Retention;
import dev.fanout.internal.store.ScheduledRetries;
import dev.fanout.internal.store.SelectiveClaims;
import dev.fanout.internal.store.SharedPolls;
import dev.fanout.internal.store.Store;
import dev.fanout.internal.store.Tenants;
import dev.fanout.internal.store.Timers;
import dev.fanout.postgres.SystemPlatform;
import dev.fanout.testkit.internal.DocumentChangeRows;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A node's store on a {@link MemoryDatabase}. It passes the same contract tests as the PostgreSQL store and uses {@link
 * MemoryTransaction} as its transaction handle. This class is thread-safe.
 */
public final class MemoryStore implements Store<MemoryTransaction> {

    private static final Duration LAST_WAKE = Duration.ofSeconds(5);

    private final MemoryDatabase database;
    private final NodeConnection nodeConnection;
    private final Platform platform;
    private final boolean ownsPlatform;
    private final StoreConfig storeConfig = new StoreConfig();
    private final MemoryNotifications wakes;
    private final MemoryAppends appends;
    private final MemoryOutbox outbox;
    private final MemoryLog log;
    private final MemoryTenants tenants;
    private final MemoryErasures erasures;
    private final MemoryRebuildRequests rebuildRequests;
    private final MemoryCursors cursors;
    private final MemoryParked parked;
    private final MemoryAttachments attachments;
    private final MemoryQueues queues;
    private final MemoryClaims claims;
    private final MemoryRetention retention;
    private final MemoryLagStore distances;
    private final MemoryHistory history;
    private final MemoryLeases leases;
    private final MemoryRepartitioning repartitioning;
    private final MemoryInclusions inclusions;
    private final Extensions extensions;
    private volatile List<AddedRoutes.Route> added = List.of();
    private final AtomicBoolean taken = new AtomicBoolean();

    private MemoryStore(MemoryDatabase database, Platform platform, boolean ownsPlatform) {
        this.database = database;
        this.platform = platform;
        this.ownsPlatform = ownsPlatform;
        this.nodeConnection = new NodeConnection(database);
        this.wakes = new MemoryNotifications(database, nodeConnection, platform);
        this.appends = new MemoryAppends(database, nodeConnection, storeConfig);
        this.outbox = new MemoryOutbox(database, nodeConnection, storeConfig, wakes);
        this.log = new MemoryLog(database, nodeConnection, storeConfig);
        this.tenants = new MemoryTenants(database, nodeConnection, storeConfig);
        this.erasures = new MemoryErasures(database, nodeConnection, appends, platform);
        this.rebuildRequests = new MemoryRebuildRequests(database, nodeConnection, storeConfig);
        this.cursors = new MemoryCursors(database, nodeConnection, storeConfig);
        this.parked = new MemoryParked(database, nodeConnection, storeConfig);
        this.queues = new MemoryQueues(database, nodeConnection, storeConfig);
        this.claims = new MemoryClaims(database, nodeConnection, storeConfig);
        this.retention = new MemoryRetention(database, nodeConnection);
        this.distances = new MemoryLagStore(database, nodeConnection);
        this.history = new MemoryHistory(database, nodeConnection, storeConfig);
        this.attachments = new MemoryAttachments(database, nodeConnection, history);
        this.repartitioning = new MemoryRepartitioning(database, nodeConnection);
        this.leases = new MemoryLeases(database, nodeConnection, wakes, storeConfig, platform);
        this.inclusions = new MemoryInclusions(database, nodeConnection, history);
        this.extensions = storeConfig.extensions();
        extensions.register(Inclusions.class, inclusions);
        extensions.register(Gains.class, new MemoryGains(database, nodeConnection));
        extensions.register(AddedRoutes.class, () -> added);
        extensions.register(AuditRecords.class, new MemoryAuditRecords(database, nodeConnection, storeConfig));
        extensions.register(BoundedUnparking.class, queues.blocks());
        extensions.register(DeclaredDelays.class, attachments);
        MemoryDocumentChanges documentChanges = new MemoryDocumentChanges(database, nodeConnection);
        extensions.register(DocumentChangeRows.class, documentChanges);
        extensions.register(PendingChanges.class, documentChanges);
        extensions.register(ErasureEvidence.class, erasures);
        extensions.register(FilterHistories.class, attachments);
        extensions.register(FailureFacts.class, new MemoryFailureFacts(database, nodeConnection));
        extensions.register(CrashNotes.class, leases);
        extensions.register(EventDiscards.class, new MemoryEventDiscards(database, nodeConnection));
        extensions.register(GateCommits.class, GateCommits.SUPPORTED);
        extensions.register(HistoryPolicies.class, history);
        extensions.register(OrderedHistory.class, new MemoryOrderedHistory(database, nodeConnection, storeConfig));
        extensions.register(InstanceProbes.class, claims);
        extensions.register(InstanceControls.class, new MemoryInstanceControls(database, nodeConnection));
        extensions.register(SelectiveClaims.class, claims);
        extensions.register(LogHeads.class, log);
        extensions.register(LogProbes.class, log);
        extensions.register(AcceptedLosses.class, new MemoryAcceptedLosses(database, nodeConnection));
        extensions.register(ItemRetries.class, new MemoryItemRetries(database, nodeConnection));
        extensions.register(ParkedSelections.class, parked);
        extensions.register(RateLimitRecords.class, new MemoryRateLimits(database, nodeConnection));
        extensions.register(ScheduledRetries.class, parked);
        extensions.register(EventAttempts.class, new MemoryEventAttempts(database, nodeConnection));
        extensions.register(SharedPolls.class, leases);
        extensions.register(OrderedBatches.class, appends);
        extensions.register(Timers.class, new MemoryTimers(database, nodeConnection, appends));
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
        wakes.reconnect();
    }

    /**
     * Simulates a network partition: every call fails and no notifications arrive. The server does not detect it, so
     * the node's lanes stay held until {@link #mend()} is called or the store is closed.
     */
    public void cut() {
        synchronized (database) {
            nodeConnection.cut(true);
            wakes.disconnected();
        }
    }

    /** Restores this node's connection to the database. */
    public void mend() {
        synchronized (database) {
            nodeConnection.cut(false);
            wakes.reconnect();
        }
    }

    @Override
    public <E> Optional<E> extension(Class<E> type) {
        return extensions.find(type);
    }

    @Override
    public Platform platform() {
        return platform;
    }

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
            declaration.children().forEach(attachments::renameIfDue);
            database.gains.beforeOpening(declaration);
            for (Layout.Attachment attachment : database.layout.open(declaration)) {
                attachments.begin(attachment, fromBeginning(attachment, declaration));
                declaration.children().stream()
                        .filter(child -> child.name().equals(attachment.child()))
                        .forEach(child -> database.gains.attached(attachment, child, null));
            }
            revokeLaneLeases(before, database.layout.layout());
            added = AddedRoutes.of(declaration.streams(), before);
            inclusions.include(declaration.streams());
            return database.layout.layout();
        });
        storeConfig.with(declaration.codec(), declaration.settings());
        return layout;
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

    @Override
    public void checkMayRun() {
        nodeConnection.read(database.layout::layout);
    }

    @Override
    public Appends<MemoryTransaction> appends() {
        return appends;
    }

    @Override
    public Outbox outbox() {
        return outbox;
    }

    @Override
    public Log log() {
        return log;
    }

    @Override
    public Tenants tenants() {
        return tenants;
    }

    @Override
    public Erasures erasures() {
        return erasures;
    }

    @Override
    public RebuildRequests rebuildRequests() {
        return rebuildRequests;
    }

    @Override
    public Cursors<MemoryTransaction> cursors() {
        return cursors;
    }

    @Override
    public Parked parked() {
        return parked;
    }

    @Override
    public Attachments attachments() {
        return attachments;
    }

    @Override
    public Retention retention() {
        return retention;
    }

    @Override
    public Lag lag() {
        return distances;
    }

    @Override
    public Queues queues() {
        return queues;
    }

    @Override
    public Claims claims() {
        return claims;
    }

    @Override
    public History history() {
        return history;
    }

    @Override
    public Repartitioning repartitioning() {
        return repartitioning;
    }

    @Override
    public Leases leases() {
        return leases;
    }

    @Override
    public Notifications notifications() {
        return wakes;
    }

    @Override
    public void close() {
        wakes.stop();
        if (ownsPlatform) {
            platform.shutdown(LAST_WAKE);
        }
    }
}
