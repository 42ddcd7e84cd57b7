// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

import java.io.File;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Finds programs on the PATH. */
final class Programs {

    private Programs() {}

    /**
     * Returns a command prefix that starts a process in its own session, if the system has one. Linux shares processors
     * by session, and each PostgreSQL backend has its own. All other processes would otherwise get one share together.
     */
    static List<String> ownSession() {
        return find("setsid").stream().toList();
    }

    static Optional<String> find(String program) {
        return Arrays.stream(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
                .map(folder -> new File(folder, program))
                .filter(File::canExecute)
                .map(File::getPath)
                .findFirst();
    }
}
