// SPDX-License-Identifier: Apache-2.0
/** Mounts the web console in a servlet application. Not public API. */
@NullMarked
package dev.fanout.spring.boot.internal.console;

import org.jspecify.annotations.NullMarked;
