// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import java.io.BufferedReader;
import java.io.PrintStream;

/**
 * The standard streams.
 *
 * @param interactive whether standard input and output are a terminal
 */
record Terminal(PrintStream out, PrintStream err, BufferedReader in, boolean interactive) {}
