// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.internal;

import dev.fanout.spi.Attachments;
import dev.fanout.spi.Claims;
import dev.fanout.spi.Declaration;
import dev.fanout.spi.Distances;
import dev.fanout.spi.Erasures;
import dev.fanout.spi.History;
import dev.fanout.spi.Layout;
import dev.fanout.spi.Leases;
import dev.fanout.spi.Log;
import dev.fanout.spi.Outbox;
import dev.fanout.spi.Parked;
import dev.fanout.spi.Platform;
import dev.fanout.spi.Queues;
import dev.fanout.spi.RebuildRequests;
import dev.fanout.spi.Repartitioning;
import dev.fanout.spi.Retention;
import dev.fanout.spi.Store;
import dev.fanout.spi.Tenants;
import dev.fanout.spi.Wakes;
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
    public Distances distances() {
        return store.distances();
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
    public Wakes wakes() {
        return store.wakes();
    }

    @Override
    public void close() {
        store.close();
    }
}
