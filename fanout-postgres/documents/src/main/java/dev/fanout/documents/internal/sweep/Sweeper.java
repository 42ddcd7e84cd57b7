// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.sweep;

import dev.fanout.documents.internal.analysis.AnalyzedDefinition;
import dev.fanout.documents.internal.definition.Definition;
import dev.fanout.documents.internal.load.LoadHistory;
import dev.fanout.documents.internal.runtime.OpenDefinition;
import dev.fanout.documents.internal.sql.Failures;
import dev.fanout.documents.internal.sweep.SweepBudget.Next;
import dev.fanout.documents.internal.sweep.SweepTransaction.Position;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Compares all documents with the tables, pass after pass, within a budget. Each step is one transaction, and only a repair
 * takes the definition's lock. A failure, a restart or a new owner repeats at most the current batch.
 */
public final class Sweeper {

    /** Choosing the form of the query takes as many statements as a batch. */
    private static final Duration SHAPE_VALIDITY = Duration.ofMinutes(10);

    /** A migration or a failover can make fewer consecutive batches fail. */
    private static final int REPORTED_FAILURES = 3;

    private final OpenDefinition context;
    private final LoadHistory history;
    private @Nullable SweepBudget budget;
    private @Nullable SweepBatch batch;
    private int failures;
    private long work;

    public Sweeper(OpenDefinition context) {
        this.context = context;
        this.history = new LoadHistory(context, SHAPE_VALIDITY);
    }

    /** Runs one step, and returns the time until the next. The first call only waits, so that it does not slow the start. */
    public synchronized Duration step() {
        Definition definition = context.definition();
        if (definition.sweepBudget == 0) {
            return Duration.ofDays(1);
        }
        work = 0;
        Next next = Next.NEXT_INTERVAL;
        if (budget == null) {
            budget = new SweepBudget(definition.sweepBudget, definition.pageSize, System.nanoTime());
        } else {
            next = attempt(budget);
        }
        return budget.charge(work, next, System.nanoTime());
    }

    private Next attempt(SweepBudget current) {
        try {
            AnalyzedDefinition plan = context.plan();
            AtomicBoolean published = new AtomicBoolean();
            Next next = context.pollOnce(tx -> {
                long start = System.nanoTime();
                try {
                    return advance(new SweepTransaction(context, plan, history, tx, published), current);
                } finally {
                    work = System.nanoTime() - start;
                }
            });
            if (published.get()) {
                context.fanout().committed();
            }
            if (next == Next.NEXT_INTERVAL) {
                failures = 0;
            }
            return next;
        } catch (RuntimeException | Error failure) {
            batch = null;
            if (Failures.stateClass(failure).equals("08")) {
                // Waiting for a lost connection is no work, and would suspend the sweep fifty times as long.
                work = 0;
            }
            if (++failures >= REPORTED_FAILURES) {
                report(failure);
            }
            return Next.NEXT_INTERVAL;
        }
    }

    private Next advance(SweepTransaction tx, SweepBudget current) throws Exception {
        Position position = tx.position().orElse(null);
        if (position == null) {
            batch = null;
            return Next.NEXT_INTERVAL;
        }
        if (!position.started()) {
            tx.run("restart", tx.name(), tx.plan().fingerprint());
            return Next.AT_ONCE;
        }
        if (batch == null || !batch.continues(position)) {
            batch = new SweepBatch(tx, position, current);
        }
        return batch.step(tx);
    }

    private void report(Throwable failure) {
        try {
            context.callOnce(tx -> {
                context.sql().execute(tx, "sweep/record-error", Failures.describeDocument(failure), context.name());
                return true;
            });
        } catch (RuntimeException unreachable) {
            // The engine reports an unreachable database, and the next failure is recorded again.
        }
    }
}
