// SPDX-License-Identifier: Apache-2.0
/** Compatibility with the stored data of every release, and with the nodes of the previous one. */
@NullMarked
package dev.fanout.postgres.tests.upgrade;

import org.jspecify.annotations.NullMarked;
