// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.Progress;
import dev.fanout.ProgressBar;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** Writes results to standard output, as text or JSON, and everything else to standard error. Escapes all lines. */
record Output(Terminal terminal, RootCommand options, Secrets secrets) {

    void result(Map<String, Object> json, String... lines) {
        result(json, List.of(lines));
    }

    /** Prints the object on one line if {@code --json} is set, and otherwise the lines. */
    void result(Map<String, Object> json, List<String> lines) {
        StringBuilder text = new StringBuilder();
        lines.forEach(line -> text.append(Text.escape(line)).append('\n'));
        document(json, text.toString());
    }

    /** As {@link #result}, for text that this program generated and that needs no escaping. */
    void document(Map<String, Object> json, String text) {
        terminal.out().print(options.json ? Json.write(json) + "\n" : text);
        terminal.out().flush();
    }

    /** Prints SQL that holds the user's names: escaped on a terminal, and otherwise unchanged so that it runs. */
    void script(Map<String, Object> json, String sql) {
        if (terminal.interactive()) {
            result(json, sql.lines().toList());
        } else {
            document(json, sql);
        }
    }

    /** Starts a new screen of a repeating command. */
    void nextScreen() {
        if (!options.json) {
            terminal.out().print(terminal.interactive() ? "\033[H\033[2J" : "\n");
        }
    }

    /** Returns whether a write has failed, as it does once the reader of a pipe has exited. */
    boolean isClosed() {
        return terminal.out().checkError();
    }

    void note(String line) {
        terminal.err().println(Text.escape(secrets.mask(line)));
    }

    Consumer<Progress> progressBar() {
        ProgressBar bar = ProgressBar.on(terminal.err());
        return now ->
                bar.accept(new Progress(Text.escape(now.what()), now.done(), now.total(), now.elapsed(), now.over()));
    }

    boolean canAsk() {
        return terminal.interactive();
    }

    /** Returns the answer, which is empty at the end of the input. */
    String ask(String question) {
        terminal.err().print(question);
        terminal.err().flush();
        try {
            String answer = terminal.in().readLine();
            return answer == null ? "" : answer.strip();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
