// SPDX-License-Identifier: Apache-2.0
/** Detects migrations and missed changes, and reports problems. */
@NullMarked
package dev.fanout.documents.internal.monitor;

import org.jspecify.annotations.NullMarked;
