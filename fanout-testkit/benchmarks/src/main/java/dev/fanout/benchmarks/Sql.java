// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Objects;

/** The statements of the benchmarks: one file each, beside this class. */
final class Sql {

    private Sql() {}

    /** The text of a statement without its header, which a floor would else have to send. */
    static String named(String name) {
        try (InputStream file = Objects.requireNonNull(Sql.class.getResourceAsStream(name + ".sql"), name)) {
            return new String(file.readAllBytes(), UTF_8)
                    .replaceAll("(?m)^--.*", "")
                    .strip();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
