// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.life;

import java.util.ArrayList;
import java.util.List;

/** Logs a scenario's steps, and keeps them for the message of a failure. */
final class History {

    private final List<String> lines = new ArrayList<>();
    private final long start = System.nanoTime();
    private final long seed;

    History(long seed) {
        this.seed = seed;
    }

    void add(String step) {
        String line = "%6.1f s  %s".formatted((System.nanoTime() - start) / 1e9, step);
        lines.add(line);
        System.out.println("seed " + seed + line);
    }

    @Override
    public String toString() {
        return String.join("\n", lines);
    }
}
