// SPDX-License-Identifier: Apache-2.0
/** What a Spring Boot application uses: annotations, the appender and customizers. */
@NullMarked
package dev.fanout.spring.boot;

import org.jspecify.annotations.NullMarked;
