// SPDX-License-Identifier: Apache-2.0
/**
 * Injects the same faults into dual writes and into fanout, and measures how long the stores stay wrong unnoticed.
 *
 * <p>All approaches run at the same time, each with its own process and database. Each runs every write against three
 * tables, which feed one, two and three stores. A table gets five writes a second: 20 % inserts, 35 % updates, 10 %
 * updates of ten hot items, 30 % increments of 2,000 counters, and 5 % deletes. {@code Approach} describes the
 * approaches, and {@code Failure} the faults. The run has three cycles, each with one phase per failure. The seed fixes
 * the writes and the faults, but not the scheduling of threads, so the counts vary between runs.
 *
 * <h2>Signals</h2>
 *
 * <ul>
 *   <li>A signal counts if it names the entry and occurs while the entry is wrong. A divergence that a later write
 *       healed was not detected.
 *   <li>fanout's status names only the store. It counts for commits that have not arrived, and never for a write that
 *       made a right entry wrong.
 *   <li>A process's death and a retry that succeeds are no signal, because they do not say that an entry is wrong.
 *   <li>A signal is the earliest evidence. An alert and an operator add their own delay.
 * </ul>
 *
 * <h2>Oracle</h2>
 *
 * <p>The oracle uses no code or state of fanout, and does not poll. A trigger logs each row change, and PostgreSQL
 * supplies its commit timestamp. {@code MONITOR} supplies each command that Redis executes, with a timestamp from the
 * same clock. The run fails unless the replayed commands lead to the stores' real contents.
 *
 * <p>The observation ends after at least 8 s without writes, when fanout has delivered all events and each sweep and
 * audit has finished another pass. "Never detected" means within this window, and the percentiles cover only the
 * detected divergences. The times of entries that are still wrong are cut off there, so their exposure is a lower bound
 * that grows with the run's length.
 *
 * <h2>Model</h2>
 *
 * <p>The exposure is the average number of entities that are wrong without a signal. In the model, exposure = write
 * rate × P(at least one derived write fails) × time to detection. The program takes the probability p that a write
 * diverges, and the mean time until a signal, a healing write or the end, from the table with one store. For n stores
 * it assumes 1 - (1 - p)^n. So the model agrees with one store by construction, and predicts two and three. It
 * overestimates when stores fail together, as in a kill.
 *
 * <h2>Limits</h2>
 *
 * <ul>
 *   <li>The audits pause 5 s between passes instead of 10 minutes, and have a grace of 3 s, like the sweep. fanout's
 *       backoff starts at 100 ms, like that of the dual writes, and ends at 1 s instead of a minute.
 *   <li>The tables have a few hundred rows, so a pass takes seconds. With a large table, what the check of recent
 *       changes misses, such as a lost delete, waits for a longer pass.
 *   <li>PostgreSQL runs without {@code fsync}, and Redis without persistence. Neither is killed.
 *   <li>An overloaded machine can delay a write by over a second. That counts as the failure of its phase, except in
 *       the phase of inversions, where it shows as "No injected fault".
 *   <li>With a few dozen detections, p99 is the maximum.
 * </ul>
 */
@NullMarked
package dev.fanout.examples.dualwrite;

import org.jspecify.annotations.NullMarked;
