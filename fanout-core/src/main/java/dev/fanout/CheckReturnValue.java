// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a method that returns a changed copy, and so has no effect if its result is ignored. Static analysis recognizes
 * the annotation by its simple name, which MUST NOT change.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@interface CheckReturnValue {}
