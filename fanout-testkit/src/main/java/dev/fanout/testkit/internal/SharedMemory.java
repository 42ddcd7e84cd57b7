// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.internal;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Waits for a killed server's shared memory segment to be released. PostgreSQL refuses to start while a process is
 * attached to the previous segment. The kernel detaches a killed process asynchronously, and only after other processes
 * have finished inspecting it.
 */
public final class SharedMemory {

    /** Linux's list of segments. On other systems there is no wait. */
    private static final Path SEGMENTS = Path.of("/proc/sysvipc/shm");

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(5);
    private static final int SEGMENT_LINE = 6;
    private static final int ID = 1;
    private static final int ATTACHED = 6;

    private SharedMemory() {}

    /**
     * Waits until no process is attached to the previous server's segment. Gives up after 30 seconds, leaving the next
     * server to report the problem.
     */
    public static void awaitFree(Path data) {
        Path left = data.resolve("postmaster.pid");
        if (!Files.exists(left) || !Files.exists(SEGMENTS)) {
            return;
        }
        try {
            List<String> server = Files.readAllLines(left);
            long end = System.nanoTime() + TIMEOUT.toNanos();
            while (isAttached(server, Files.readAllLines(SEGMENTS)) && System.nanoTime() - end < 0) {
                LockSupport.parkNanos(POLL_INTERVAL.toNanos());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Returns whether any process is attached to a server's segment.
     *
     * @param server the lines of its {@code postmaster.pid}; the seventh holds the segment's key and id
     * @param segments the kernel's list: key, id, permissions, size, two process ids, attach count and further fields
     */
    static boolean isAttached(List<String> server, List<String> segments) {
        if (server.size() <= SEGMENT_LINE) {
            return false;
        }
        String[] segment = fields(server.get(SEGMENT_LINE));
        return segment.length > ID
                && segments.stream()
                        .map(SharedMemory::fields)
                        .anyMatch(one ->
                                one.length > ATTACHED && one[ID].equals(segment[ID]) && !one[ATTACHED].equals("0"));
    }

    private static String[] fields(String line) {
        return line.strip().split("\\s+");
    }
}
