// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

/** Starts threads that do not keep the JVM alive. */
final class Threads {

    private Threads() {}

    static Thread start(String name, Runnable task) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        thread.start();
        return thread;
    }
}
