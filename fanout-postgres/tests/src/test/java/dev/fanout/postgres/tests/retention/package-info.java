// SPDX-License-Identifier: Apache-2.0
/** Old records go, and nobody waits, and no loss is silent. */
package dev.fanout.postgres.tests.retention;
