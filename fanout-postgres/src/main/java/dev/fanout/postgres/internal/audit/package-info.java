// SPDX-License-Identifier: Apache-2.0
/** Stores the progress and the findings of audits, and reads the entities that they compare. */
@NullMarked
package dev.fanout.postgres.internal.audit;

import org.jspecify.annotations.NullMarked;
