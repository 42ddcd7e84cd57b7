// SPDX-License-Identifier: Apache-2.0
/** Runs the deliveries of transactional projections as Spring transactions. Not public API. */
@NullMarked
package dev.fanout.spring.boot.internal.transaction;

import org.jspecify.annotations.NullMarked;
