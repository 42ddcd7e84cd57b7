// SPDX-License-Identifier: Apache-2.0
/** Waits until a child has applied earlier changes. */
@NullMarked
package dev.fanout.documents.internal.await;

import org.jspecify.annotations.NullMarked;
