// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.internal;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.util.Optional;
import java.util.Set;

/** Locates the testkit's per-user directories: a persistent cache and temporary space for test data. */
final class WorkDirectories {

    private static final String NAME = "fanout-testkit";

    /** Linux's in-memory file system. Cloning a template there takes a third of the time that it takes on disk. */
    private static final Path MEMORY = Path.of("/dev/shm");

    /** Space for a few concurrent servers. The JVMs that use them need the same amount again. */
    private static final long MIN_FREE_BYTES = 8L << 30;

    private WorkDirectories() {}

    /**
     * Returns the cache of unpacked binaries. Durable servers also use it, because the temporary directory may be in
     * memory.
     */
    static Path cache(Launcher launcher) {
        if (launcher.asNobody()) {
            return temporary(launcher);
        }
        return Optional.ofNullable(System.getenv("XDG_CACHE_HOME"))
                .filter(home -> !home.isBlank())
                .map(Path::of)
                .or(() -> Optional.of(Path.of(System.getProperty("user.home"), ".cache")))
                .flatMap(WorkDirectories::writable)
                .orElseGet(() -> temporary(launcher));
    }

    /** Returns this user's directory under the system's temporary directory. */
    static Path temporary(Launcher launcher) {
        return under(Path.of(System.getProperty("java.io.tmpdir")), launcher);
    }

    /**
     * Returns the directory for non-durable data: in memory if there is enough, unless a custom temporary directory is
     * set. Do not execute programs from it.
     */
    static Path nonDurable(Launcher launcher) {
        return System.getProperty("java.io.tmpdir").equals("/tmp") && hasEnoughSpace()
                ? under(MEMORY, launcher)
                : temporary(launcher);
    }

    private static boolean hasEnoughSpace() {
        try {
            return Files.isWritable(MEMORY)
                    && Files.getFileStore(MEMORY).getUsableSpace() >= MIN_FREE_BYTES
                    && ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean machine
                    && machine.getTotalMemorySize() >= 2 * MIN_FREE_BYTES;
        } catch (IOException none) {
            return false;
        }
    }

    private static Path under(Path parent, Launcher launcher) {
        // Use a separate directory for the user nobody, which may have no access to an existing one.
        String name = NAME + "-" + System.getProperty("user.name") + (launcher.asNobody() ? "-nobody" : "");
        Path path = parent.resolve(name);
        try {
            createDirectory(path, launcher.asNobody() ? "rwxr-xr-x" : "rwx------");
            requireOwnedByUser(path);
            return path.toRealPath();
        } catch (IOException e) {
            throw new UncheckedIOException("Could not create " + path, e);
        }
    }

    private static Optional<Path> writable(Path parent) {
        try {
            Path path = parent.resolve(NAME);
            Files.createDirectories(path);
            return Files.isWritable(path) ? Optional.of(path.toRealPath()) : Optional.empty();
        } catch (IOException noHome) {
            return Optional.empty();
        }
    }

    private static void createDirectory(Path path, String permissions) throws IOException {
        Set<PosixFilePermission> wanted = PosixFilePermissions.fromString(permissions);
        FileAttribute<Set<PosixFilePermission>> attribute = PosixFilePermissions.asFileAttribute(wanted);
        if (!Files.isDirectory(path)) {
            Files.createDirectories(path, attribute);
        }
    }

    // MUST reject a directory owned by another user, who could plant programs that the testkit would then run.
    private static void requireOwnedByUser(Path path) throws IOException {
        Path probe = Files.createTempFile(path, "owner", null);
        UserPrincipal currentUser = Files.getOwner(probe);
        Files.delete(probe);
        if (!currentUser.equals(Files.getOwner(path))) {
            throw new IllegalStateException(
                    path + " belongs to " + Files.getOwner(path) + ", not to " + currentUser + ". Remove it.");
        }
    }
}
