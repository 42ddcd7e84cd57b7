// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.internal;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;

/**
 * A temporary directory that is cleaned up even if its JVM is killed.
 *
 * <p>Each directory has a sibling lock file, held while it is in use. Creating a new directory deletes those whose lock
 * is free.
 */
public final class ScratchDirectory implements AutoCloseable {

    private final Path path;
    private final LockFile lock;

    private ScratchDirectory(Path path, LockFile lock) {
        this.path = path;
        this.lock = lock;
    }

    /** Creates a directory in memory if there is enough, otherwise in the system's temporary directory. */
    public static ScratchDirectory temporary(Launcher launcher) {
        return in(WorkDirectories.nonDurable(launcher));
    }

    /** Creates a directory in the user's cache, because the temporary directory may be in memory. */
    public static ScratchDirectory onDisk(Launcher launcher) {
        return in(WorkDirectories.cache(launcher));
    }

    /** Makes a directory in the parent, which is created if it is missing. */
    public static ScratchDirectory in(Path parent) {
        try {
            Path base = Files.createDirectories(parent.resolve("servers")).toRealPath();
            // Creation and cleanup must be mutually exclusive: a new lock file appears abandoned until it is locked.
            return LockFile.exclusively(base.resolve(".sweeping"), () -> {
                sweep(base);
                return create(base);
            });
        } catch (IOException e) {
            throw new UncheckedIOException("Could not create a directory in " + parent, e);
        }
    }

    /** Returns the directory's path. */
    public Path path() {
        return path;
    }

    @Override
    public void close() {
        try {
            FileTrees.delete(path);
            lock.close();
            Files.deleteIfExists(lockOf(path));
        } catch (IOException e) {
            throw new UncheckedIOException("Could not delete " + path, e);
        }
    }

    private static ScratchDirectory create(Path base) throws IOException {
        Path path = base.resolve("server-" + UUID.randomUUID());
        LockFile lock = LockFile.tryTake(lockOf(path)).orElseThrow();
        return new ScratchDirectory(Files.createDirectory(path), lock);
    }

    private static void sweep(Path base) throws IOException {
        try (DirectoryStream<Path> locks = Files.newDirectoryStream(base, "*.lock")) {
            for (Path file : locks) {
                Optional<LockFile> abandoned = LockFile.tryTake(file);
                if (abandoned.isPresent()) {
                    FileTrees.delete(directoryOf(file));
                    Files.deleteIfExists(file);
                    abandoned.get().close();
                }
            }
        }
    }

    private static Path lockOf(Path directory) {
        return directory.resolveSibling(directory.getFileName() + ".lock");
    }

    private static Path directoryOf(Path lock) {
        String name = String.valueOf(lock.getFileName());
        return lock.resolveSibling(name.substring(0, name.length() - ".lock".length()));
    }
}
