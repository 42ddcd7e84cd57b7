// SPDX-License-Identifier: Apache-2.0
/** Micrometer metrics and tracing for fanout. */
@NullMarked
package dev.fanout.micrometer;

import org.jspecify.annotations.NullMarked;
