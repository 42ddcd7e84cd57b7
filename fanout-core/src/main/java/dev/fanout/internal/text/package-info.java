// SPDX-License-Identifier: Apache-2.0
/** Parses and formats durations, sizes and JSON, for the API and all modules. */
@NullMarked
package dev.fanout.internal.text;

import org.jspecify.annotations.NullMarked;
