// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.append;

import dev.fanout.Appended;
import dev.fanout.spring.boot.CommittedAppends;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Implements {@link CommittedAppends}: receives the appends that its thread commits while it is open. */
public final class AppendCollector {

    private static final ThreadLocal<@Nullable List<AppendCollector>> OPEN = new ThreadLocal<>();

    /** The open collectors of the thread that opened this one. Another thread may close it. */
    private final List<AppendCollector> ofThread;

    private final List<Appended> committed = new ArrayList<>();

    private AppendCollector(List<AppendCollector> ofThread) {
        this.ofThread = ofThread;
    }

    /** Implements {@link CommittedAppends#collect}. */
    public static AppendCollector open() {
        // The list would stay empty, and the caller would read the model without having waited.
        if (TransactionSynchronizationManager.isActualTransactionActive() && !TransactionTracker.inTestTransaction()) {
            throw new InvalidDataAccessApiUsageException("cannot collect appends inside a transaction, because no"
                    + " handler receives them before it commits. Collect and wait in the caller of the"
                    + " @Transactional method");
        }
        List<AppendCollector> open = Objects.requireNonNullElseGet(OPEN.get(), CopyOnWriteArrayList::new);
        AppendCollector collector = new AppendCollector(open);
        open.add(collector);
        OPEN.set(open);
        return collector;
    }

    static boolean isOpen() {
        List<AppendCollector> open = OPEN.get();
        return open != null && !open.isEmpty();
    }

    static void committed(List<Appended> appends) {
        List<AppendCollector> open = OPEN.get();
        if (open != null) {
            List<Appended> written =
                    appends.stream().filter(one -> !one.ignored()).toList();
            open.forEach(collector -> collector.committed.addAll(written));
        }
    }

    /** Implements {@link CommittedAppends#list}. */
    public List<Appended> list() {
        return List.copyOf(committed);
    }

    /** Implements {@link CommittedAppends#close}. */
    public void close() {
        ofThread.remove(this);
        if (!isOpen()) {
            OPEN.remove();
        }
    }
}
