// SPDX-License-Identifier: Apache-2.0
/** The web console: lag, parked entities, queues and rebuilds in a browser. */
@NullMarked
package dev.fanout.console;

import org.jspecify.annotations.NullMarked;
