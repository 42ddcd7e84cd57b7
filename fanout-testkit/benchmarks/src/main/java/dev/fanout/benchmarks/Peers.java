// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import java.util.ArrayList;
import java.util.List;

/** Loads the other libraries that the {@code peers} profile compiles. */
final class Peers {

    private Peers() {}

    /** Returns the contenders whose simple class names the property {@code bench.peers} lists. */
    static List<Contender> load() {
        List<Contender> peers = new ArrayList<>();
        for (String name : System.getProperty("bench.peers", "").split(",", -1)) {
            if (!name.isBlank()) {
                peers.add(load(name.strip()));
            }
        }
        return peers;
    }

    private static Contender load(String name) {
        try {
            return Class.forName(Peers.class.getPackageName() + "." + name)
                    .asSubclass(Contender.class)
                    .getDeclaredConstructor()
                    .newInstance();
        } catch (ReflectiveOperationException e) {
            throw new IllegalArgumentException("there is no contender " + name + "; build with -Ppeers", e);
        }
    }
}
