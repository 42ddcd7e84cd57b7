// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.io.Reader;
import java.util.List;
import java.util.Map;

/** Runs the {@code fanout} command without starting a JVM. */
public final class InProcessCli {

    private InProcessCli() {}

    /** Returns what the command printed on standard output and standard error. */
    public static String run(List<String> arguments, Map<String, String> environment) {
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(printed, true, UTF_8);
        new Cli(new Terminal(out, out, new BufferedReader(Reader.nullReader()), false), environment).run(arguments);
        return printed.toString(UTF_8);
    }
}
