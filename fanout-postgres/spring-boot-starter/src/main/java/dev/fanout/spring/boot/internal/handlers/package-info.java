// SPDX-License-Identifier: Apache-2.0
/** Finds the annotated beans, and declares their children while the engine is built. Not public API. */
@NullMarked
package dev.fanout.spring.boot.internal.handlers;

import org.jspecify.annotations.NullMarked;
