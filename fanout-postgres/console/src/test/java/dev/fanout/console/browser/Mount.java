// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console.browser;

import dev.fanout.Fanout;
import dev.fanout.console.Console;
import dev.fanout.console.ConsoleServer;

/** Serves a writable console with payloads on a loopback port. */
interface Mount extends AutoCloseable {

    /** Starts the mount that the property {@code fanout.test.mount} names, or else the standalone server. */
    static Mount start(Fanout<?> fanout) throws ReflectiveOperationException {
        return Class.forName(System.getProperty("fanout.test.mount", Standalone.class.getName()))
                .asSubclass(Mount.class)
                .getDeclaredConstructor(Fanout.class)
                .newInstance(fanout);
    }

    /** Returns the console's URL, without a trailing slash. */
    String url();

    /** Logs in, which ends on the overview. */
    void logIn(Chromium browser);

    @Override
    void close();

    /** The server of {@code fanout console}. */
    final class Standalone implements Mount {

        private final ConsoleServer server;

        Standalone(Fanout<?> fanout) {
            server = ConsoleServer.start(
                    Console.builder(fanout).writable(true).showPayloads(true).build(), 0, null);
        }

        @Override
        public String url() {
            return "http://127.0.0.1:" + server.port();
        }

        @Override
        public void logIn(Chromium browser) {
            browser.driver().get(server.loginUri().toString());
        }

        @Override
        public void close() {
            server.close();
        }
    }
}
