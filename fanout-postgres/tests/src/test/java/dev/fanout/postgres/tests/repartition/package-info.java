// SPDX-License-Identifier: Apache-2.0
/** Changing the number of a stream's partitions, on PostgreSQL. */
@NullMarked
package dev.fanout.postgres.tests.repartition;

import org.jspecify.annotations.NullMarked;
