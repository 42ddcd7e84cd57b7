// SPDX-License-Identifier: Apache-2.0
/** Auto-configuration of the test support. Not public API. */
@NullMarked
package dev.fanout.testkit.spring.internal;

import org.jspecify.annotations.NullMarked;
