// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.combination;

import org.springframework.jdbc.core.JdbcTemplate;

/** Keeps a call in a replica running while the table {@code closed_gate} has its gate's name, so that a fault meets that call. */
record Gate(JdbcTemplate jdbc) {

    /** The name of a gate that is never closed. */
    static final String OPEN = "";

    /** Returns the line that a replica prints when a call begins to wait. */
    static String announcement(String name) {
        return "a call waits at [" + name + "]";
    }

    void pass(String name) throws InterruptedException {
        if (!name.equals(OPEN) && isClosed(name)) {
            System.out.println(announcement(name));
            Replica.poll(() -> Thread.currentThread().isInterrupted() || !isClosed(name));
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
        }
    }

    private boolean isClosed(String name) {
        return !jdbc.queryForList("select name from closed_gate where name = ?", name)
                .isEmpty();
    }
}
