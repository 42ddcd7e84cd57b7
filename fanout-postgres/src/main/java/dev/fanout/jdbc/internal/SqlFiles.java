// SPDX-License-Identifier: Apache-2.0
package dev.fanout.jdbc.internal;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/** Reads the SQL files of all modules. */
public final class SqlFiles {

    private SqlFiles() {}

    /** Returns a resource of the owner's jar, unchanged. */
    public static String read(Class<?> owner, String path) {
        try (InputStream file = owner.getResourceAsStream(path)) {
            if (file == null) {
                throw new IllegalStateException("fanout's jars lack " + path + ": were they repackaged?");
            }
            return new String(file.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + path, e);
        }
    }
}
