// SPDX-License-Identifier: Apache-2.0
/** Stores streams and attachments. */
@NullMarked
package dev.fanout.postgres.internal.topology;

import org.jspecify.annotations.NullMarked;
