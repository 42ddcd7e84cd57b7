// SPDX-License-Identifier: Apache-2.0
/** Sends and receives notifications with LISTEN and NOTIFY. */
@NullMarked
package dev.fanout.postgres.internal.notify;

import org.jspecify.annotations.NullMarked;
