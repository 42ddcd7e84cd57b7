// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation.broken;

/**
 * One changed line of production code.
 *
 * @param sentence what is wrong then
 * @param source the class whose source is changed
 * @param line what is there
 * @param becomes what takes its place
 */
record Change(String sentence, String source, String line, String becomes) {

    /** What is not there exactly once can't be changed. */
    String applyTo(String text) {
        int at = text.indexOf(line);
        if (at < 0 || text.indexOf(line, at + 1) >= 0) {
            throw new IllegalStateException(source + " does not have exactly one line: " + line);
        }
        return text.substring(0, at) + becomes + text.substring(at + line.length());
    }
}
