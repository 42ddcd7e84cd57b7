// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.internal;

import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.Erasures;
import dev.fanout.internal.store.History;
import dev.fanout.internal.store.Lag;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Log;
import dev.fanout.internal.store.Notifications;
import dev.fanout.internal.store.Outbox;
import dev.fanout.internal.store.Parked;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.Queues;
import dev.fanout.internal.store.RebuildRequests;
import dev.fanout.internal.store.Repartitioning;
import dev.fanout.internal.store.Retention;
import dev.fanout.internal.store.Store;
import dev.fanout.internal.store.Tenants;
import java.util.Optional;

/**
 * Base class for store decorators. Forwards every method that does not involve the transaction handle to a delegate.
 * Thread-safe if the delegate is.
 *
 * @param <T> the transaction handle of the application
 */
public abstract class ForwardingStore<T> implements Store<T> {

    private final Store<?> store;

    /**
     * Wraps a store.
     *
     * @param store the delegate, which is closed with this store
     */
    protected ForwardingStore(Store<?> store) {
        this.store = store;
    }

    @Override
    public void take() {
        store.take();
    }

    @Override
    public <E> Optional<E> extension(Class<E> type) {
        return store.extension(type);
    }

    @Override
    public Platform platform() {
        return store.platform();
    }

    @Override
    public Layout open(Declaration declaration) {
        return store.open(declaration);
    }

    @Override
    public void checkMayRun() {
        store.checkMayRun();
    }

    @Override
    public Outbox outbox() {
        return store.outbox();
    }

    @Override
    public Log log() {
        return store.log();
    }

    @Override
    public Tenants tenants() {
        return store.tenants();
    }

    @Override
    public RebuildRequests rebuildRequests() {
        return store.rebuildRequests();
    }

    @Override
    public Erasures erasures() {
        return store.erasures();
    }

    @Override
    public Parked parked() {
        return store.parked();
    }

    @Override
    public Attachments attachments() {
        return store.attachments();
    }

    @Override
    public Retention retention() {
        return store.retention();
    }

    @Override
    public Lag lag() {
        return store.lag();
    }

    @Override
    public Queues queues() {
        return store.queues();
    }

    @Override
    public Claims claims() {
        return store.claims();
    }

    @Override
    public History history() {
        return store.history();
    }

    @Override
    public Repartitioning repartitioning() {
        return store.repartitioning();
    }

    @Override
    public Leases leases() {
        return store.leases();
    }

    @Override
    public Notifications notifications() {
        return store.notifications();
    }

    @Override
    public void close() {
        store.close();
    }
}
