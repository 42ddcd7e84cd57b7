// SPDX-License-Identifier: Apache-2.0
/** Keeps Redis or Valkey up to date with versioned writes. */
@NullMarked
package dev.fanout.redis;

import org.jspecify.annotations.NullMarked;
