// SPDX-License-Identifier: Apache-2.0
/** Erases entities, and the failure causes that may quote their events. */
@NullMarked
package dev.fanout.postgres.internal.erasure;

import org.jspecify.annotations.NullMarked;
