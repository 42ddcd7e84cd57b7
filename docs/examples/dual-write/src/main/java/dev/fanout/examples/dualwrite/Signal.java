// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

/**
 * A report by an approach that a store is wrong.
 *
 * @param at microseconds of the {@link Clock}
 * @param store the {@link Replica#name()}
 * @param id the entity, or {@link #BACKLOG}
 */
record Signal(long at, String store, String id) {

    /** Says that the store has not received all committed changes, without naming an entity. */
    static final String BACKLOG = "*";

    /** Sends a signal from the application's process to the experiment. */
    static void emit(Replica replica, String id) {
        System.out.println("signal " + Clock.now() + " " + replica.name() + " " + id);
    }

    static Signal parse(String line) {
        String[] words = line.split(" ", -1);
        return new Signal(Long.parseLong(words[1]), words[2], words[3]);
    }
}
