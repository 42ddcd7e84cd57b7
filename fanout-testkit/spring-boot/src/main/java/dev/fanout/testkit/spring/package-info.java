// SPDX-License-Identifier: Apache-2.0
/** Test support for Spring Boot applications. */
@NullMarked
package dev.fanout.testkit.spring;

import org.jspecify.annotations.NullMarked;
