// SPDX-License-Identifier: Apache-2.0
/** Reads the annotated methods of beans, and calls them. Not public API. */
@NullMarked
package dev.fanout.spring.boot.internal.handlers.bean;

import org.jspecify.annotations.NullMarked;
