// SPDX-License-Identifier: Apache-2.0
/** Auto-configuration classes and the {@code fanout.*} properties. */
@NullMarked
package dev.fanout.spring.boot.autoconfigure;

import org.jspecify.annotations.NullMarked;
