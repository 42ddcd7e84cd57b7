// SPDX-License-Identifier: Apache-2.0
/** Tests the inspector, and engines that operator tools open. */
@NullMarked
package dev.fanout.postgres.tests.inspect;

import org.jspecify.annotations.NullMarked;
