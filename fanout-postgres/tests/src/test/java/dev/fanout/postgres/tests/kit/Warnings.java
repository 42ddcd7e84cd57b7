// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.kit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.List;

/** What the library logs as WARN until this is closed. */
public final class Warnings implements AutoCloseable {

    private final PrintStream before = System.err;
    private final ByteArrayOutputStream log = new ByteArrayOutputStream();

    public Warnings() {
        System.setErr(new PrintStream(log, true, UTF_8));
    }

    public List<String> lines() {
        return ofAnyLevel()
                .lines()
                .filter(line -> line.contains("WARN dev.fanout."))
                .toList();
    }

    public String ofAnyLevel() {
        return log.toString(UTF_8);
    }

    @Override
    public void close() {
        System.setErr(before);
        before.print(log.toString(UTF_8));
    }
}
