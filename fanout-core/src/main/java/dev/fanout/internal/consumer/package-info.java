// SPDX-License-Identifier: Apache-2.0
/** Claims and handles queue items. */
@NullMarked
package dev.fanout.internal.consumer;

import org.jspecify.annotations.NullMarked;
