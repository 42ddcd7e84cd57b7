// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Keeps the manual in the present tense and in standard terms. History belongs in commits. */
class PlainLanguageTest {

    private static final String MONTH =
            "(January|February|March|April|May|June|July|August|September|October|November|December)";
    private static final Pattern DATE = Pattern.compile(
            "\\b(20\\d\\d-\\d\\d-\\d\\d|\\d{1,2} " + MONTH + "\\b|" + MONTH + " (\\d{1,2}|20\\d\\d)\\b)");
    private static final Pattern COMMIT_HASH =
            Pattern.compile("\\b(?=[0-9a-f]*\\d)(?=[0-9a-f]*[a-f])[0-9a-f]{7,40}\\b(?!-)");

    /** Only words with no ordinary use in this manual. "Slab" is allowed in italics, where a page defines it. */
    private static final Pattern PRIVATE_WORD = Pattern.compile(
            "\\b((?<!\\*)slabs?|mend(s|ed|ing)?|somebody|whoever|wish(es)?|deaf|ledgers?|sets? aside"
                    + "|(stands?|stood) still|(is|are) told|foreign stores?|filters? in words|waiting lines?|in hand)\\b",
            Pattern.CASE_INSENSITIVE);

    /** Includes the column {@code wish} in a block of SQL. */
    private static final Pattern INLINE_CODE_OR_URL = Pattern.compile("`[^`]*`|https?://\\S+|(where|when) wish is ");

    @Test
    void no_page_has_a_date() throws IOException {
        assertThat(List.of("on 2031-04-05", "on 5 April", "in April 2031")).allMatch(DATE.asPredicate());
        assertThat(linesMatching(DATE)).isEmpty();
    }

    @Test
    void no_page_has_a_commit_hash() throws IOException {
        assertThat("at 12ab34c.").containsPattern(COMMIT_HASH);
        assertThat("defaced 12500000 42P05").doesNotContainPattern(COMMIT_HASH);
        assertThat(linesMatching(COMMIT_HASH)).isEmpty();
    }

    @Test
    void no_page_uses_a_private_word_outside_identifiers() throws IOException {
        assertThat(List.of("a slab", "Set aside", "is told")).allMatch(PRIVATE_WORD.asPredicate());
        assertThat("recommend *slab* slabRecords").doesNotContainPattern(PRIVATE_WORD);
        assertThat(linesMatching(PRIVATE_WORD))
                .filteredOn(line -> PRIVATE_WORD
                        .matcher(INLINE_CODE_OR_URL.matcher(line).replaceAll(""))
                        .find())
                .as("use the terms of glossary.md")
                .isEmpty();
    }

    private static List<String> linesMatching(Pattern pattern) throws IOException {
        List<String> found = new ArrayList<>();
        for (Path document : SnippetsTest.documents()) {
            Files.readAllLines(document).stream()
                    .filter(pattern.asPredicate())
                    .forEach(line -> found.add(document.getFileName() + ": " + line));
        }
        return found;
    }
}
