// SPDX-License-Identifier: Apache-2.0
/** A seeded test that mixes features on PostgreSQL, and compares every derived store with the primary. */
package dev.fanout.postgres.tests.combination;
