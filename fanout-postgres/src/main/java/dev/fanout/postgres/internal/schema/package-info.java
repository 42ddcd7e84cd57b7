// SPDX-License-Identifier: Apache-2.0
/** Migrates and checks the schema. */
@NullMarked
package dev.fanout.postgres.internal.schema;

import org.jspecify.annotations.NullMarked;
