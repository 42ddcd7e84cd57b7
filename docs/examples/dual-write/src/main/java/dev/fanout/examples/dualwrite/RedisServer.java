// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.Jedis;

/** A {@code redis-server} process on a free loopback port, without persistence. */
final class RedisServer implements AutoCloseable {

    static final String HOST = InetAddress.getLoopbackAddress().getHostAddress();
    static final String MISSING = "The experiment needs redis-server on the PATH."
            + " Install it, for example with 'apt-get install redis-server' or 'brew install redis'.";

    private final Process process;
    private final int port;

    RedisServer() throws IOException {
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = free.getLocalPort();
        }
        List<String> command = new ArrayList<>(Programs.ownSession());
        // Ends the server with the thread that started it, even if this JVM is killed.
        Programs.find("setpriv").ifPresent(setpriv -> command.addAll(List.of(setpriv, "--pdeathsig", "KILL")));
        command.add(Programs.find("redis-server").orElseThrow(() -> new IllegalStateException(MISSING)));
        command.addAll(List.of("--bind", HOST, "--port", "" + port, "--save", "", "--databases", "64"));
        process = new ProcessBuilder(command).redirectErrorStream(true).start();
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));

        BufferedReader output = process.inputReader(UTF_8);
        StringBuilder log = new StringBuilder();
        while (log.indexOf("Ready to accept connections") < 0) {
            String line = output.readLine();
            if (line == null) {
                throw new IllegalStateException("redis-server did not start:\n" + log);
            }
            log.append(line).append('\n');
        }
    }

    static boolean isInstalled() {
        return Programs.find("redis-server").isPresent();
    }

    int port() {
        return port;
    }

    static Jedis connect(int port) {
        return new Jedis(
                HOST,
                port,
                DefaultJedisClientConfig.builder().resp2().timeoutMillis(30_000).build());
    }

    /** Reads all entries of a store by id, bypassing the proxy. */
    Map<String, String> contents(Replica replica) {
        try (Jedis redis = connect(port)) {
            redis.select(replica.database());
            String[] keys = redis.keys(Write.KEY_PREFIX + "*").toArray(String[]::new);
            List<String> values = keys.length == 0 ? List.of() : redis.mget(keys);
            Map<String, String> contents = new HashMap<>();
            for (int i = 0; i < keys.length; i++) {
                contents.put(keys[i].substring(Write.KEY_PREFIX.length()), values.get(i));
            }
            return contents;
        }
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
