// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.handler;

import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutException;
import dev.fanout.Generations;
import dev.fanout.Outcome;
import dev.fanout.TransactionalProjection;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.bridge.SkippedErasures;
import dev.fanout.internal.handler.BatchMethod;
import dev.fanout.internal.store.TableCopies;
import dev.fanout.spring.boot.internal.handlers.bean.DeclaredBean;
import dev.fanout.spring.boot.internal.transaction.CopyingTransaction;
import dev.fanout.spring.boot.internal.transaction.HandlerCaches;
import java.sql.Connection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The generations of a handler that names its tables. A generation writes to copies until it is activated. The engine drops
 * the copies, because a release without {@code tables} must be able to do that too. Thread-safe.
 */
final class HandlerTables implements Generations<TransactionalProjection<Connection>> {

    private static final Logger LOG = LoggerFactory.getLogger(HandlerTables.class);

    private final DeclaredBean bean;
    private final String child;
    private final HandlerProjection handler;
    private final HandlerCaches caches;

    /** The generations that this process has opened on copies, and not activated since. */
    private final Set<Integer> onCopies = ConcurrentHashMap.newKeySet();

    /** How often this process has seen the live rows replaced, and how many of those times precede its caches' contents. */
    private final AtomicLong replacements = new AtomicLong();

    private final AtomicLong cleared = new AtomicLong();

    /** Kept, because the container returns no bean while it closes. */
    private volatile @Nullable TableCopies copies;

    HandlerTables(DeclaredBean bean, String child, HandlerProjection handler, List<String> beanNames) {
        this.caches = new HandlerCaches(bean.factory(), beanNames);
        this.bean = bean;
        this.child = child;
        this.handler = handler;
    }

    private TableCopies copies() {
        TableCopies known = copies;
        if (known == null) {
            Fanout<?> fanout = bean.factory().getBean(Fanout.class);
            known = EngineAccess.of(fanout).tableCopies();
            copies = known;
        }
        return known;
    }

    /** Says nothing if the database is unreachable, because a rebuild checks again. */
    void warnOfRefusal() {
        Fanout<?> fanout = bean.factory().getBeanProvider(Fanout.class).getIfUnique();
        if (fanout == null || EngineAccess.find(fanout).isEmpty()) {
            return;
        }
        try {
            copies().copyRefusal(handler.tables())
                    .or(this::copyRefusal)
                    .ifPresent(why -> LOG.warn(
                            "{}: a rebuild of '{}' beside its live tables would be refused: {}{}",
                            bean,
                            child,
                            FanoutException.oneLine(why),
                            inPlaceAdvice()));
        } catch (FanoutException failure) {
            LOG.debug("the tables of child={} were not checked", child, failure);
        }
    }

    /** Offers a rebuild in place if it would work, or if row security leaves no other way. */
    private String inPlaceAdvice() {
        TableCopies.Truncation truncation = copies().checkTruncation(handler.tables());
        if (rebuildRefusal().isPresent() || (truncation.refusal().isPresent() && !truncation.rowSecurity())) {
            return "";
        }
        return ". If you need a rebuild, `fanout rebuild " + child + " --in-place` empties and refills the tables"
                + truncation
                        .refusal()
                        .map(why -> ". Before that, correct this: " + FanoutException.oneLine(why))
                        .orElse("");
    }

    @Override
    public Optional<String> rebuildRefusal() {
        return handler.commitsSeparately()
                ? Optional.of(
                        "it writes through the transaction manager of another database, whose tables fanout cannot"
                                + " reach. Replace the attribute tables by an @OnReset method")
                : Optional.empty();
    }

    /** Returns why the application's mapping of the tables rules out copies. */
    Optional<String> copyRefusal() {
        List<String> entities = CopyingTransaction.entitiesWithCachedNaturalIds(
                bean.factory(), mapped -> TableNames.contains(handler.tables(), mapped));
        return entities.isEmpty()
                ? Optional.empty()
                : Optional.of("Hibernate caches the natural ids of " + entities
                        + ", so the copies and the live tables would get each other's ids (remove @NaturalIdCache)");
    }

    /** Empties the live tables for a rebuild in place. */
    void truncate(Connection tx) throws Exception {
        copies().truncate(tx, handler.tables());
        clearCaches();
    }

    private void clearCaches() {
        long clearing = replacements.get();
        CopyingTransaction.evictCaches(bean.factory());
        caches.clear();
        cleared.accumulateAndGet(clearing, Math::max);
    }

    /** Clears the caches in the background. If that is late or fails, the next call of the handler clears them first. */
    void expireCaches(Consumer<Runnable> background) {
        replacements.incrementAndGet();
        background.accept(this::clearExpiredCaches);
    }

    void clearExpiredCaches() {
        if (cleared.get() < replacements.get()) {
            clearCaches();
        }
    }

    @Override
    public synchronized TransactionalProjection<Connection> open(int generation) {
        Optional<TableCopies.Copy> copy = copies().open(child, generation, handler.tables());
        if (copy.isEmpty()) {
            return generation == 0 ? handler : new Generation(generation, null);
        }
        // This release may have added the cache since the rebuild began.
        copyRefusal().ifPresent(why -> {
            throw new FanoutException(
                    "the new generation cannot be filled: " + why + ". Run `fanout rebuild --cancel " + child + "`");
        });
        caches.installBypass();
        onCopies.add(generation);
        return new Generation(generation, copy.get());
    }

    @Override
    public synchronized void activate(int generation) {
        // The switch or another process may have replaced the rows already, and this process has caches of its own.
        copies().replaceRows(child, generation);
        clearCaches();
        onCopies.remove(generation);
    }

    /** A call that began on the copies and ends after the switch cannot commit, because the switch has fenced its worker. */
    private final class Generation implements TransactionalProjection<Connection>, BatchMethod.Forwarding {

        private final int number;
        private final TableCopies.@Nullable Copy copy;

        Generation(int number, TableCopies.@Nullable Copy copy) {
            this.number = number;
            this.copy = copy;
        }

        @Override
        public Outcome apply(Event event, Connection tx) throws Exception {
            enter(tx);
            return ScopedValue.where(SkippedErasures.GENERATION, number).call(() -> handler.apply(event, tx));
        }

        @Override
        public List<Outcome> apply(List<Event> events, Connection tx) throws Exception {
            enter(tx);
            return ScopedValue.where(SkippedErasures.GENERATION, number).call(() -> handler.apply(events, tx));
        }

        private void enter(Connection tx) throws Exception {
            if (copy != null && onCopies.contains(number) && copy.enter(tx)) {
                CopyingTransaction.begin(caches);
            }
        }

        @Override
        public boolean takesBatches() throws Exception {
            return BatchMethod.takesBatches(handler, true);
        }
    }
}
