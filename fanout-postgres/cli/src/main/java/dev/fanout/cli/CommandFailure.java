// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Ends a command with an exit code, and a message that gives the cause and the remedy. */
final class CommandFailure extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final Exit exit;
    private final String remedy;

    CommandFailure(Exit exit, String problem, String remedy) {
        this(exit, problem, remedy, null);
    }

    CommandFailure(Exit exit, String problem, String remedy, @Nullable Throwable cause) {
        super(problem, cause);
        this.exit = exit;
        this.remedy = remedy;
    }

    static CommandFailure failed(String problem, String remedy) {
        return new CommandFailure(Exit.FAILED, problem, remedy);
    }

    static CommandFailure usage(String problem, String remedy) {
        return new CommandFailure(Exit.USAGE, problem, remedy);
    }

    /** Returns what is built from the arguments. Turns a refusal of one of them into a usage error with this remedy. */
    static <T> T requireValid(Supplier<T> fromArguments, String remedy) {
        try {
            return fromArguments.get();
        } catch (IllegalArgumentException invalid) {
            throw usage(String.valueOf(invalid.getMessage()), remedy);
        }
    }

    /** Returns the element with a name, or fails with the names of all after the label. */
    static <T> T requireNamed(List<T> all, Function<T, String> nameOf, String name, String problem, String label) {
        return all.stream()
                .filter(one -> nameOf.apply(one).equals(name))
                .findFirst()
                .orElseThrow(() -> failed(
                        problem + " '" + name + "'",
                        label + ": " + all.stream().map(nameOf).toList()));
    }

    /** Refuses text in which the JVM has replaced bytes that it could not decode. Never quotes it: it may be a password. */
    static void requireDecoded(String name, @Nullable String text) {
        if (text != null && text.indexOf('\uFFFD') >= 0) {
            throw usage(
                    name + " has bytes that the locale's encoding, " + System.getProperty("native.encoding")
                            + ", cannot decode",
                    "Give it as UTF-8, in a UTF-8 locale such as LC_ALL=C.UTF-8.");
        }
    }

    Exit exit() {
        return exit;
    }

    /** Returns the remedy, or an empty string if the message includes it. */
    String remedy() {
        return remedy;
    }
}
