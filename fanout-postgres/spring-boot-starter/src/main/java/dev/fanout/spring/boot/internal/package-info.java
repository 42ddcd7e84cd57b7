// SPDX-License-Identifier: Apache-2.0
/** Implementation of the starter. Not public API. */
@NullMarked
package dev.fanout.spring.boot.internal;

import org.jspecify.annotations.NullMarked;
