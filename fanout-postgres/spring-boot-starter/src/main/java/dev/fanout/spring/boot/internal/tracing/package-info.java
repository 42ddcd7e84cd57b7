// SPDX-License-Identifier: Apache-2.0
/** Connects the engine to the application's observation registry and tracer. Not public API. */
@NullMarked
package dev.fanout.spring.boot.internal.tracing;

import org.jspecify.annotations.NullMarked;
