// SPDX-License-Identifier: Apache-2.0
/** Appends in Spring-managed transactions. Requires {@code spring-jdbc} 6.1 or later. See {@code SpringAppender}. */
@NullMarked
package dev.fanout.spring;

import org.jspecify.annotations.NullMarked;
