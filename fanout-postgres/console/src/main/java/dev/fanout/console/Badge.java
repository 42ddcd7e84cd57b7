// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.Status;

/** A status label. Each tone has its own colour and symbol in the stylesheet. */
record Badge(String tone, String label) {

    static Badge ok(String label) {
        return new Badge("ok", label);
    }

    static Badge info(String label) {
        return new Badge("info", label);
    }

    static Badge idle(String label) {
        return new Badge("idle", label);
    }

    static Badge warn(String label) {
        return new Badge("warn", label);
    }

    static Badge bad(String label) {
        return new Badge("bad", label);
    }

    static Badge of(Status.State state) {
        return switch (state) {
            case OK -> ok("Healthy");
            case BURST -> warn("Behind");
            case STUCK -> bad("Stuck");
        };
    }

    /** Returns the values of the template {@code badge}. */
    Model model() {
        return new Model().with("tone", tone).with("label", label);
    }
}
