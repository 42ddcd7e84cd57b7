// SPDX-License-Identifier: Apache-2.0
/** Encodes and validates payloads. */
@NullMarked
package dev.fanout.internal.json;

import org.jspecify.annotations.NullMarked;
