// SPDX-License-Identifier: Apache-2.0
/** Holds what the application declares. */
@NullMarked
package dev.fanout.documents.internal.definition;

import org.jspecify.annotations.NullMarked;
