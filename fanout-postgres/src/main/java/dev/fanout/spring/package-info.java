// SPDX-License-Identifier: Apache-2.0
/** For hosts whose transactions are Spring's; needs {@code spring-jdbc} 6.1 or later. Start at {@code SpringAppender}. */
@NullMarked
package dev.fanout.spring;

import org.jspecify.annotations.NullMarked;
