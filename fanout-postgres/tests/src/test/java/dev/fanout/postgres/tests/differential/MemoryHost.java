// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.differential;

import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.testkit.internal.WouldBlockException;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;

/** The store in memory. Its transactions never wait: the comparison tries again once the holder of a lock has ended. */
final class MemoryHost implements Host<MemoryTransaction> {

    private MemoryDatabase database = MemoryDatabase.create();

    @Override
    public Storage<MemoryTransaction> fresh() {
        database = MemoryDatabase.create();
        Storage<MemoryTransaction> store = Storage.of(database.connect(VirtualPlatform.seeded(0)));
        store.lifecycle().open(World.declaration());
        return store;
    }

    @Override
    public MemoryTransaction begin(int slot) {
        return database.beginWithoutWaiting();
    }

    @Override
    public void commit(MemoryTransaction tx) {
        tx.commit();
    }

    @Override
    public void rollback(MemoryTransaction tx) {
        tx.rollback();
    }

    @Override
    public long id(MemoryTransaction tx) {
        return tx.id().orElseThrow();
    }

    @Override
    public void put(MemoryTransaction tx, String key, String value) {
        tx.put(key, value);
    }

    @Override
    public Optional<String> get(String key) {
        return database.row(key);
    }

    @Override
    public void age(StreamPartition at, long to, Duration by) {
        database.ageRecords(at, to, by);
    }

    @Override
    public <R> R run(MemoryTransaction tx, Meeting meeting, Callable<R> statement) throws Exception {
        try {
            return statement.call();
        } catch (WouldBlockException held) {
            throw new BlockedException(held);
        }
    }

    @Override
    public void close() {}
}
