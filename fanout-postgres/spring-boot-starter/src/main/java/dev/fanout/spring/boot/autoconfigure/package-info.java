// SPDX-License-Identifier: Apache-2.0
/** Auto-configuration classes. */
@NullMarked
package dev.fanout.spring.boot.autoconfigure;

import org.jspecify.annotations.NullMarked;
