// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.cli.ProblemTexts.Text;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** The rules for a problem's text, which an operator who has never seen fanout must understand. */
final class ProblemWording {

    static final int MAX_WORDS = 50;

    /** A name in code has a capital inside, parentheses, an equals sign, an at sign, a dot or an underscore. */
    private static final Pattern WORD = Pattern.compile("\\(?['\"]?[A-Za-z][a-z'-]*['\"]?[.,;:)]*");

    private static final Pattern UNEXPLAINED = Pattern.compile("(?i)\\b(child|children|stores?|lanes?|the log(?! of)"
            + "|undecidedFor|Flyway|fanout-unordered)\\b(?![.(]\\w|\\()");

    /** Advice to give data up. */
    private static final Pattern LOSING = Pattern.compile(
            "`fanout (parked discard|queue discard|detach|cancel-timer"
                    + "|rebuild --force-switch|rebuild --accept-fewer-rows)|\\b[Dd]iscard\\b|declare dropBehind|accept the loss");

    private ProblemWording() {}

    /** Returns all texts, and completes those whose parts reach the problem through the database. */
    static List<Text> listed(ProblemTexts sources) {
        List<Text> texts = new ArrayList<>(sources.all());
        for (Text text : List.copyOf(texts)) {
            if (text.file().equals("SlowHandlerReporter")) {
                // See ProblemFinder.withSlowHandler.
                String summary = "§ is stuck, § events waiting for up to §";
                texts.add(new Text("stuck", text.file(), summary, text.cause(), text.remedy()));
                texts.add(new Text(
                        "stuck",
                        text.file(),
                        summary,
                        "a delivery failed § ago: §; node § may be slow, blocked or dead",
                        "Fix recurring failures first. " + text.remedy()));
            } else if (text.kind().equals("switch_blocked")) {
                sources.returnedBy("RebuildProblems", "switchBlocker")
                        .forEach(cause ->
                                texts.add(new Text(text.kind(), text.file(), text.summary(), cause, text.remedy())));
            }
        }
        return texts;
    }

    /** Returns the text as an operator reads it. */
    static String shown(Text text, String loss) {
        return text.summary() + ": " + text.cause() + ". " + loss + " " + text.remedy();
    }

    /** Counts the words without names, numbers, commands and exceptions. */
    static long words(String text) {
        return Pattern.compile("\\s+")
                .splitAsStream(prose(text).replace(ProblemTexts.VALUE + " ", " "))
                .filter(WORD.asMatchPredicate())
                .count();
    }

    static List<String> violations(Text text, String loss) {
        String shown = shown(text, loss);
        List<String> found = new ArrayList<>();
        if (words(shown) > MAX_WORDS) {
            found.add(words(shown) + " words");
        }
        if (loss.isEmpty()) {
            found.add("no sentence on loss");
        }
        // The default summary only spells the kind's key, and a property's name is not prose.
        String explained = prose(shown)
                .replaceFirst("^§: " + text.kind().replace('_', ' '), "")
                .replaceAll("§\\.[\\w-]+", "");
        UNEXPLAINED.matcher(explained).results().forEach(word -> found.add("says '" + word.group() + "'"));
        int warning = text.remedy().indexOf("Only if losing");
        if (LOSING.matcher(warning < 0 ? text.remedy() : text.remedy().substring(0, warning))
                .find()) {
            found.add("advises a loss without 'Only if losing'");
        }
        if (warning >= 0 && prose(text.remedy().substring(warning)).matches("(?s).*\\. [A-Z].*")) {
            found.add("the advice that loses data is not last");
        }
        return found;
    }

    private static String prose(String text) {
        return text.replaceAll("`[^`]*`", ProblemTexts.VALUE);
    }
}
