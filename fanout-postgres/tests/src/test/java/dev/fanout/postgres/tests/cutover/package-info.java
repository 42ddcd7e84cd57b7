// SPDX-License-Identifier: Apache-2.0
/** Major upgrades of PostgreSQL between two real clusters, by the steps of the manual. */
package dev.fanout.postgres.tests.cutover;
