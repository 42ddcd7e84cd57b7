// SPDX-License-Identifier: Apache-2.0
/** Test support: a real PostgreSQL server, an in-memory store, fault injection and contract tests. */
@NullMarked
package dev.fanout.testkit;

import org.jspecify.annotations.NullMarked;
