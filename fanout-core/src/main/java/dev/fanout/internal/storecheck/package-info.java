// SPDX-License-Identifier: Apache-2.0
/** Checks the identity and the owner of a child's external store between its deliveries. */
@NullMarked
package dev.fanout.internal.storecheck;

import org.jspecify.annotations.NullMarked;
