// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.internal;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * A command prefix that runs a program as a non-root user and ends it when its parent exits.
 *
 * <p>PostgreSQL refuses to run as root. Root therefore enters a user namespace in which it appears as {@code nobody}
 * ({@code unshare -U}; files keep their owner). If a container forbids that, it switches to the real user {@code
 * nobody}, which must then own the files. {@code setpriv --pdeathsig} makes the kernel signal the program when its
 * parent exits for any reason. All of these tools exec the program, so the process that Java sees is the program
 * itself.
 *
 * @param prefix the arguments that precede the program
 * @param asNobody whether the program runs as {@code nobody}, which must own the files that it writes
 */
public record Launcher(List<String> prefix, boolean asNobody) {

    private static final int NOBODY = 65534;
    private static final Launcher PLAIN = new Launcher(List.of(), false);
    private static final Launcher TIED = new Launcher(pdeathsig("INT"), false);
    private static final Launcher UNSHARED = new Launcher(List.of("unshare", "-U"), false);
    private static final Launcher UNSHARED_TIED = new Launcher(join(UNSHARED.prefix, TIED.prefix), false);

    /** Switches from root to {@code nobody}, for containers that forbid user namespaces. */
    static final Launcher NOBODY_TIED = new Launcher(
            List.of("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "--pdeathsig", "INT"), true);

    /** Copies the prefix. */
    public Launcher {
        prefix = List.copyOf(prefix);
    }

    /**
     * Returns the first launcher for PostgreSQL that works on this machine.
     *
     * @throws IllegalStateException on Windows, or if the JVM runs as root and cannot drop privileges
     */
    public static Launcher forPostgres() {
        if (System.getProperty("os.name").startsWith("Windows")) {
            throw new IllegalStateException("The embedded PostgreSQL does not run on Windows. Start Docker and add"
                    + " org.testcontainers:testcontainers to the tests, or set -Dfanout.test.jdbcUrl.");
        }
        if (!isLinux()) {
            return PLAIN;
        }
        List<Launcher> candidates = isRoot() ? List.of(UNSHARED_TIED, UNSHARED, NOBODY_TIED) : List.of(TIED, PLAIN);
        return candidates.stream()
                .filter(Launcher::works)
                .findFirst()
                .orElseThrow(Launcher::cannotDropRoot)
                .inOwnSession();
    }

    /** Returns the prefix that kills a child JVM when its parent exits, or an empty list if unsupported. */
    public static List<String> tiedToParent() {
        List<String> command = pdeathsig("KILL");
        return isLinux() && new Launcher(command, false).works() ? command : List.of();
    }

    /** Returns the command with the prefix added. */
    public List<String> launching(List<String> command) {
        return join(prefix, command);
    }

    /** Recursively transfers ownership of the path to the user that the program runs as. */
    public void transferOwnership(Path path) {
        if (!asNobody) {
            return;
        }
        try (Stream<Path> files = Files.walk(path)) {
            for (Path file : (Iterable<Path>) files::iterator) {
                Files.setAttribute(file, "unix:uid", NOBODY);
                Files.setAttribute(file, "unix:gid", NOBODY);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("Could not make the PostgreSQL user the owner of " + path, e);
        }
    }

    static boolean isLinux() {
        return System.getProperty("os.name").toLowerCase(Locale.ROOT).contains("linux");
    }

    static boolean isRoot() {
        try {
            return Integer.valueOf(0).equals(Files.getAttribute(Path.of("/proc/self"), "unix:uid"));
        } catch (IOException | UnsupportedOperationException e) {
            return false;
        }
    }

    /**
     * Keeps a terminal's Ctrl-C from stopping PostgreSQL while the JVM's shutdown hooks still use it. Applies only with a parent
     * death signal, so that killing the JVM's process group still ends the server.
     */
    private Launcher inOwnSession() {
        Launcher detached = new Launcher(join(List.of("setsid"), prefix), asNobody);
        return prefix.contains("--pdeathsig") && detached.works() ? detached : this;
    }

    private boolean works() {
        return prefix.isEmpty() || Command.succeeds(launching(List.of("true")));
    }

    private static List<String> pdeathsig(String signal) {
        return List.of("setpriv", "--pdeathsig", signal);
    }

    private static List<String> join(List<String> first, List<String> second) {
        List<String> all = new ArrayList<>(first);
        all.addAll(second);
        return all;
    }

    private static IllegalStateException cannotDropRoot() {
        return new IllegalStateException(
                "PostgreSQL refuses to run as root, and neither 'unshare -U' nor 'setpriv --reuid'"
                        + " works here. Run the tests as an ordinary user, install util-linux, or point"
                        + " -Dfanout.test.jdbcUrl at a server.");
    }
}
