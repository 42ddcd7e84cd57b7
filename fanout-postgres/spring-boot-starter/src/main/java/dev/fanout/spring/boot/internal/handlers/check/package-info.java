// SPDX-License-Identifier: Apache-2.0
/** Refuses or reports the mistakes that would keep events from a bean. Not public API. */
@NullMarked
package dev.fanout.spring.boot.internal.handlers.check;

import org.jspecify.annotations.NullMarked;
