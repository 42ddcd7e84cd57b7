// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.internal;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** An inter-process lock that the kernel releases when its holder exits. */
final class LockFile implements AutoCloseable {

    /** A file operation. */
    interface LockedAction<R> {
        R run() throws IOException;
    }

    /**
     * The locks that this JVM holds. MUST be checked before opening a file: closing any descriptor releases all of the
     * process's POSIX locks on that file, which would let other JVMs delete a running server's directory.
     */
    private static final Set<Path> LOCKED_BY_THIS_JVM = ConcurrentHashMap.newKeySet();

    private final Path file;
    private final FileChannel channel;

    private LockFile(Path file, FileChannel channel) {
        this.file = file;
        this.channel = channel;
    }

    /** Runs the work while holding the lock, excluding other threads and JVMs. */
    @SuppressWarnings("try")
    static <R> R exclusively(Path file, LockedAction<R> lockedAction) {
        // File locks are per JVM, not per thread: two threads would get an exception instead of waiting.
        synchronized (LockFile.class) {
            try (FileChannel channel = open(file);
                    FileLock held = channel.lock()) {
                return lockedAction.run();
            } catch (IOException e) {
                throw new UncheckedIOException("I/O error while acquiring or holding the lock " + file, e);
            }
        }
    }

    /** Acquires the lock until {@link #close()} or JVM exit. Returns empty if it is already held. */
    static Optional<LockFile> tryTake(Path file) throws IOException {
        if (!LOCKED_BY_THIS_JVM.add(file)) {
            return Optional.empty();
        }
        FileChannel channel = open(file);
        if (channel.tryLock() != null) {
            return Optional.of(new LockFile(file, channel));
        }
        channel.close();
        LOCKED_BY_THIS_JVM.remove(file);
        return Optional.empty();
    }

    @Override
    public void close() throws IOException {
        channel.close();
        LOCKED_BY_THIS_JVM.remove(file);
    }

    private static FileChannel open(Path file) throws IOException {
        return FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    }
}
