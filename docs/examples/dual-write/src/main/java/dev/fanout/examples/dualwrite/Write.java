// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

/** One request to the application. The id's first letter is {@code c} for a counter and {@code h} for a hot item. */
record Write(Kind kind, String id, int number) {

    static final String KEY_PREFIX = "item:";

    enum Kind {
        PUT,
        INCREMENT,
        DELETE
    }

    static Write parse(String line) {
        String[] words = line.split(" ", -1);
        return new Write(Kind.valueOf(words[0]), words[1], Integer.parseInt(words[2]));
    }

    String line() {
        return kind + " " + id + " " + number;
    }
}
