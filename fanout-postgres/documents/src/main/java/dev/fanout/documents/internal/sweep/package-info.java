// SPDX-License-Identifier: Apache-2.0
/** Finds and repairs differences that no recorded change explains. */
@NullMarked
package dev.fanout.documents.internal.sweep;

import org.jspecify.annotations.NullMarked;
