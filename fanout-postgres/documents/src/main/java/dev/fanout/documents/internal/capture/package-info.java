// SPDX-License-Identifier: Apache-2.0
/** Generates the triggers that record changed keys. */
@NullMarked
package dev.fanout.documents.internal.capture;

import org.jspecify.annotations.NullMarked;
