// SPDX-License-Identifier: Apache-2.0
/** Names the kinds of problems, and words those that more than one package or module reports. */
@NullMarked
package dev.fanout.internal.problem;

import org.jspecify.annotations.NullMarked;
