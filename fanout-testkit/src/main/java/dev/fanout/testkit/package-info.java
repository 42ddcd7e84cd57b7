// SPDX-License-Identifier: Apache-2.0
/**
 * Test support: a real PostgreSQL server, an in-memory store, fault injection and contract tests.
 *
 * <ul>
 *   <li>{@link dev.fanout.testkit.FanoutTest} gives each test class its own migrated database.
 *       {@link dev.fanout.testkit.PostgresExtension} covers your own migrations, and the check for leaked connections
 *       and threads.
 *   <li>{@link dev.fanout.testkit.Drained} waits for deliveries, and {@link dev.fanout.testkit.TestTime} advances the
 *       time.
 *   <li>{@link dev.fanout.testkit.AppendRecorder} records appends without a database, and {@link
 *       dev.fanout.testkit.memory.MemoryStore} runs a whole engine in memory.
 *   <li>{@link dev.fanout.testkit.ProjectionContract} tests a projection with repeated, reordered and failed
 *       deliveries.
 *   <li>{@link dev.fanout.testkit.EmbeddedPostgres} starts a server without JUnit, and can kill it or start a standby.
 *   <li>{@link dev.fanout.testkit.TcpProxy} cuts or silences connections, {@link dev.fanout.testkit.ChildJvm} runs a
 *       process that the test can kill or pause, and {@link dev.fanout.testkit.FaultyStore} loses notifications.
 * </ul>
 */
@NullMarked
package dev.fanout.testkit;

import org.jspecify.annotations.NullMarked;
