// SPDX-License-Identifier: Apache-2.0
/**
 * Testkit internals: unpacking and running PostgreSQL, selecting its source, detecting leaks and parsing the wire
 * protocol. Not public API. The entry points are {@link dev.fanout.testkit.internal.PostgresBinaries} and {@link
 * dev.fanout.testkit.internal.PostgresProcess}. This package does not depend on the public package.
 */
@NullMarked
package dev.fanout.testkit.internal;

import org.jspecify.annotations.NullMarked;
