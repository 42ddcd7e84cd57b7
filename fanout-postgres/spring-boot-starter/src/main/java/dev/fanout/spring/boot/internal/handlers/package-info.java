// SPDX-License-Identifier: Apache-2.0
/** Turns annotated beans into projections and queue consumers. Not public API. */
@NullMarked
package dev.fanout.spring.boot.internal.handlers;

import org.jspecify.annotations.NullMarked;
