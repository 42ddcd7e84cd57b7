// SPDX-License-Identifier: Apache-2.0
/** Turns recorded changes and domain events into document ids. */
@NullMarked
package dev.fanout.documents.internal.resolve;

import org.jspecify.annotations.NullMarked;
