// SPDX-License-Identifier: Apache-2.0
package dev.fanout.jdbc.internal;

import dev.fanout.internal.store.Appends.EntityAppend;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An open transaction that only its own thread can end, such as one of Spring, of {@code inTransaction} or of a delivery.
 * If that thread waits for one of its locks on another connection, it waits for ever. Confined to that thread.
 */
public final class ThreadTransaction implements AutoCloseable {

    private static final ThreadLocal<List<ThreadTransaction>> OPEN = ThreadLocal.withInitial(ArrayList::new);

    private final List<ThreadTransaction> open = OPEN.get();
    private final Supplier<Connection> connection;
    private final BitSet appended = new BitSet();
    private @Nullable Consumer<List<EntityAppend>> beforeAppend;

    /** Registers a transaction until {@link #close}. The connection is supplied on demand, because it may be lazy. */
    public ThreadTransaction(Supplier<Connection> connection) {
        this.connection = connection;
        open.add(this);
    }

    /** Returns the calling thread's transactions, including suspended ones. The innermost is last. */
    public static List<ThreadTransaction> open() {
        return OPEN.get();
    }

    public Connection connection() {
        return connection.get();
    }

    /** Returns the hashes of the entities that the transaction has appended to. */
    public BitSet appended() {
        return appended;
    }

    /** Returns the action that writes deferred events before an append would overtake them, if events were deferred. */
    public @Nullable Consumer<List<EntityAppend>> beforeAppend() {
        return beforeAppend;
    }

    public void beforeAppend(Consumer<List<EntityAppend>> action) {
        beforeAppend = action;
    }

    @Override
    public void close() {
        open.remove(this);
    }
}
