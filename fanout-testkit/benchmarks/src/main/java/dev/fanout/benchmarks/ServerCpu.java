// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.stream.Stream;
import org.postgresql.PGConnection;

/** Reads the CPU time of all processes of a PostgreSQL server from Linux's {@code /proc}. */
final class ServerCpu {

    /** The unit of {@code /proc/PID/stat}, which is a hundredth of a second on every Linux platform. */
    private static final double MILLIS_PER_TICK = 10;

    private ServerCpu() {}

    /** Returns the milliseconds used so far, including by processes that have exited, or NaN on other systems. */
    static double millis(long postmaster) {
        ProcessHandle server = ProcessHandle.of(postmaster).orElseThrow();
        double running = Stream.concat(Stream.of(server), server.descendants())
                .mapToDouble(process -> processMillis(process.pid()))
                .sum();
        return running + exited(postmaster);
    }

    /** Returns the milliseconds that one process has used so far, or 0 if it has exited or this is not Linux. */
    static double processMillis(long pid) {
        try {
            return Long.parseLong(read(pid, "schedstat").split(" ", -1)[0]) / 1e6;
        } catch (IOException exitedMeanwhile) {
            return 0;
        }
    }

    /** Returns the milliseconds that a connection's backend has used so far. */
    static double backendMillis(Connection connection) throws SQLException {
        return processMillis(connection.unwrap(PGConnection.class).getBackendPID());
    }

    private static double exited(long postmaster) {
        try {
            String stat = read(postmaster, "stat");
            String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
            // cutime and cstime
            return (Long.parseLong(fields[13]) + Long.parseLong(fields[14])) * MILLIS_PER_TICK;
        } catch (IOException notLinux) {
            return Double.NaN;
        }
    }

    private static String read(long pid, String file) throws IOException {
        return Files.readString(Path.of("/proc", Long.toString(pid), file));
    }
}
