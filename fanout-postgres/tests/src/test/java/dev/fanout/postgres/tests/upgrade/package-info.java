// SPDX-License-Identifier: Apache-2.0
/** Compatibility with the released version: its database and its API. */
@NullMarked
package dev.fanout.postgres.tests.upgrade;

import org.jspecify.annotations.NullMarked;
