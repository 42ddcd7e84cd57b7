// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import redis.clients.jedis.Jedis;

/**
 * Records every change of one Redis server with MONITOR, on a connection that bypasses the proxy. The server reports
 * each command that it executes, including those of scripts, with its own timestamp.
 */
final class StoreLog implements AutoCloseable {

    private static final String END = "end-of-experiment";
    private static final Pattern COMMAND =
            Pattern.compile("\\+(\\d+)\\.(\\d{6}) \\[(\\d+) \\S+] \"(SET|INCRBY|DEL|UNLINK)\"" + " \""
                    + Write.KEY_PREFIX + "(\\w+)\"(?: \"((?:[^\"\\\\]|\\\\.)*)\")?(.*)");

    private final int port;
    private final Socket socket;
    private final Thread reader;
    private final List<String> lines = new ArrayList<>();

    StoreLog(int port) throws IOException {
        this.port = port;
        socket = new Socket(RedisServer.HOST, port);
        socket.getOutputStream().write("MONITOR\r\n".getBytes(UTF_8));
        BufferedReader input = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
        if (!"+OK".equals(input.readLine())) {
            throw new IllegalStateException("redis-server refused MONITOR");
        }
        reader = Threads.start("monitor", () -> read(input));
    }

    private void read(BufferedReader input) {
        try {
            for (String line; (line = input.readLine()) != null && !line.contains(END); ) {
                if (!line.contains("GET\" ")) { // most commands are reads of the audits
                    lines.add(line);
                }
            }
        } catch (IOException closed) {
            // The experiment has failed, or will notice the missing changes when it compares the contents.
        }
    }

    /** Waits for the commands that the server has executed so far, and returns the changes by logical database. */
    Map<Integer, List<Change>> finish() throws InterruptedException {
        try (Jedis redis = RedisServer.connect(port)) {
            redis.echo(END);
        }
        reader.join();
        return replay(lines);
    }

    static Map<Integer, List<Change>> replay(List<String> lines) {
        Map<Integer, List<Change>> changes = new HashMap<>();
        Map<String, String> values = new HashMap<>();
        for (String line : lines) {
            Matcher command = COMMAND.matcher(line);
            if (!command.matches()) {
                continue;
            }
            int database = Integer.parseInt(command.group(3));
            String id = command.group(5);
            String key = database + " " + id;
            switch (command.group(4)) {
                case "SET" -> {
                    if (!command.group(7).contains("\"NX\"") || !values.containsKey(key)) {
                        values.put(key, command.group(6).replace("\\\"", "\""));
                    }
                }
                case "INCRBY" ->
                    values.merge(key, command.group(6), (a, b) -> "" + (Long.parseLong(a) + Long.parseLong(b)));
                default -> values.remove(key);
            }
            long at = Long.parseLong(command.group(1) + command.group(2));
            changes.computeIfAbsent(database, _ -> new ArrayList<>()).add(new Change(at, id, values.get(key)));
        }
        return changes;
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
