// SPDX-License-Identifier: Apache-2.0
/** The clock, the threads and the random source of a running node. */
@NullMarked
package dev.fanout.postgres.internal.platform;

import org.jspecify.annotations.NullMarked;
