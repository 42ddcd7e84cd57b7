// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

/** A command. picocli fills its fields from the arguments before it runs. */
interface Action {

    Exit run(Session session);
}
