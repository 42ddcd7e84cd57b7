// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit;

import java.util.Map;

/** Whether a server flushes a commit to disk before acknowledging it. */
enum Durability {
    /** Disables fsync and full-page writes, which matter only for surviving an operating system crash. */
    NONE("off"),
    /** Flushes to disk, as in production. */
    FULL("on");

    private final String toDisk;

    Durability(String toDisk) {
        this.toDisk = toDisk;
    }

    /** Returns the corresponding PostgreSQL settings. */
    Map<String, String> settings() {
        return Map.of("fsync", toDisk, "full_page_writes", toDisk, "synchronous_commit", "on");
    }
}
