// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import net.bytebuddy.jar.asm.ClassReader;
import net.bytebuddy.jar.asm.ClassWriter;
import net.bytebuddy.jar.asm.Opcodes;
import net.bytebuddy.jar.asm.commons.ClassRemapper;
import net.bytebuddy.jar.asm.commons.SimpleRemapper;

/** Links the tests' compiled programs to the previous release, in which two types of the API have other names. */
final class ReleasedNames {

    private static final Map<String, String> NAMES =
            Map.of("dev/fanout/Store", "dev/fanout/spi/Store", "dev/fanout/Work", "dev/fanout/spi/Appends$Work");

    private ReleasedNames() {}

    /** Copies the classes of a program's package with the released names, and returns the copy's class path entry. */
    static Path copy(Path classes, Class<?> main, Path folder) throws IOException {
        String packagePath = main.getPackageName().replace('.', '/');
        Path root = Files.createTempDirectory(folder, "classes");
        Path target = Files.createDirectories(root.resolve(packagePath));
        try (DirectoryStream<Path> files = Files.newDirectoryStream(classes.resolve(packagePath), "*.class")) {
            for (Path file : files) {
                ClassWriter writer = new ClassWriter(0);
                new ClassReader(Files.readAllBytes(file))
                        .accept(new ClassRemapper(writer, new SimpleRemapper(Opcodes.ASM9, NAMES)), 0);
                Files.write(target.resolve(file.getFileName()), writer.toByteArray());
            }
        }
        return root;
    }
}
