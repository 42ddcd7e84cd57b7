// SPDX-License-Identifier: Apache-2.0
/** The command line for operators. */
@NullMarked
package dev.fanout.cli;

import org.jspecify.annotations.NullMarked;
