// SPDX-License-Identifier: Apache-2.0
/** Erasure of entities and tenants. */
@NullMarked
package dev.fanout.postgres.tests.erasure;

import org.jspecify.annotations.NullMarked;
