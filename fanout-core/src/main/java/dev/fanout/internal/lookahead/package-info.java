// SPDX-License-Identifier: Apache-2.0
/** Avoids head-of-line blocking by failing entities and noisy tenants. */
@NullMarked
package dev.fanout.internal.lookahead;

import org.jspecify.annotations.NullMarked;
