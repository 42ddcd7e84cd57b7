// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassWriter;
import org.springframework.asm.Opcodes;

/**
 * Reduces a jar to its API: the public classes outside {@code internal} packages and their supertypes, without method
 * bodies. The same input always gives the same entries. {@code .ci/write-api-baseline} runs it with the
 * input jar and the output jar as arguments.
 */
final class ApiBaselineGenerator {

    private static final LocalDateTime ENTRY_TIME = LocalDateTime.of(2000, 1, 1, 0, 0);

    private ApiBaselineGenerator() {}

    public static void main(String[] args) throws IOException {
        Map<String, ClassReader> classes = read(Path.of(args[0]));
        SortedMap<String, ClassReader> api = new TreeMap<>();
        classes.forEach((name, type) -> {
            if ((type.getAccess() & Opcodes.ACC_PUBLIC) != 0 && !name.contains("/internal/")) {
                addWithSupertypes(name, classes, api);
            }
        });
        write(api, Path.of(args[1]));
    }

    private static Map<String, ClassReader> read(Path jar) throws IOException {
        Map<String, ClassReader> classes = new HashMap<>();
        try (ZipFile zip = new ZipFile(jar.toFile())) {
            for (ZipEntry entry : Collections.list(zip.entries())) {
                if (entry.getName().endsWith(".class")) {
                    try (InputStream in = zip.getInputStream(entry)) {
                        ClassReader type = new ClassReader(in);
                        classes.put(type.getClassName(), type);
                    }
                }
            }
        }
        return classes;
    }

    private static void addWithSupertypes(String name, Map<String, ClassReader> classes, Map<String, ClassReader> api) {
        ClassReader type = classes.get(name);
        if (type != null && api.put(name, type) == null) {
            addWithSupertypes(type.getSuperName(), classes, api);
            for (String implemented : type.getInterfaces()) {
                addWithSupertypes(implemented, classes, api);
            }
        }
    }

    private static void write(SortedMap<String, ClassReader> api, Path jar) throws IOException {
        try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(jar))) {
            for (ClassReader type : api.values()) {
                ClassWriter signatures = new ClassWriter(0);
                type.accept(signatures, ClassReader.SKIP_CODE | ClassReader.SKIP_DEBUG);
                ZipEntry entry = new ZipEntry(type.getClassName() + ".class");
                entry.setTimeLocal(ENTRY_TIME);
                zip.putNextEntry(entry);
                zip.write(signatures.toByteArray());
            }
        }
    }
}
