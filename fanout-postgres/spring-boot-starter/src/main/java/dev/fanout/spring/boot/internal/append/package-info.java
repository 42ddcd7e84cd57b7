// SPDX-License-Identifier: Apache-2.0
/** Appends in Spring's transactions, directly and from published events. Not public API. */
@NullMarked
package dev.fanout.spring.boot.internal.append;

import org.jspecify.annotations.NullMarked;
