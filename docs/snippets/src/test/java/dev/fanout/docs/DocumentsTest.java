// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** What the documents say of each other, and what is said in two places. */
class DocumentsTest {

    private static final Path ROOT = Path.of("..", "..");
    private static final Pattern LINK = Pattern.compile("\\]\\((?!https?:)([^)#]*)#?([^)]*)\\)");

    @Test
    void every_link_leads_to_a_file_and_a_heading_that_are_there() throws IOException {
        List<Path> documents = new ArrayList<>(SnippetsTest.documents());
        documents.add(ROOT.resolve("fanout-testkit/benchmarks/README.md"));
        try (Stream<Path> examples = Files.list(ROOT.resolve("docs/examples"))) {
            examples.map(example -> example.resolve("README.md"))
                    .filter(Files::exists)
                    .forEach(documents::add);
        }
        for (Path document : documents) {
            Matcher link = LINK.matcher(Files.readString(document));
            while (link.find()) {
                Path target = link.group(1).isEmpty() ? document : document.resolveSibling(link.group(1));
                assertThat(target).as("%s in %s", link.group(), document).exists();
                if (!link.group(2).isEmpty()) {
                    assertThat(headings(target))
                            .as("%s in %s", link.group(), document)
                            .contains(link.group(2));
                }
            }
        }
    }

    @Test
    void the_index_lists_every_page() throws IOException {
        Path docs = ROOT.resolve("docs");
        String index = Files.readString(docs.resolve("README.md"));
        assertThat(SnippetsTest.documents())
                .filteredOn(page -> !page.endsWith("README.md"))
                .as("pages that docs/README.md must list")
                .allMatch(page -> index.contains("](" + docs.relativize(page) + ")"));
    }

    @Test
    void the_guide_has_at_most_12000_words() throws IOException {
        long words = 0;
        for (Path page : SnippetsTest.documents()) {
            if (page.getParent().endsWith("guide")) {
                words += Pattern.compile("\\S+")
                        .matcher(Files.readString(page))
                        .results()
                        .count();
            }
        }
        assertThat(words).as("words in docs/guide, including code").isBetween(1L, 12_000L);
    }

    @Test
    void no_page_of_the_reference_or_the_recipes_has_more_than_3000_words() throws IOException {
        List<String> longer = List.of("problems.md", "configuration.md");
        for (Path page : SnippetsTest.documents()) {
            if ((page.getParent().endsWith("reference") || page.getParent().endsWith("recipes"))
                    && !longer.contains(page.getFileName().toString())) {
                assertThat(Files.readString(page).strip().split("\\s+", -1).length)
                        .as("words in %s, including code", page)
                        .isLessThanOrEqualTo(3_000);
            }
        }
    }

    @Test
    void the_page_on_failures_has_fewer_than_2500_words() throws IOException {
        String page = Files.readString(ROOT.resolve("docs/reference/failures.md"));
        assertThat(page.strip().split("\\s+", -1).length)
                .as("words in failures.md, including code")
                .isLessThan(2_500);
    }

    @Test
    void no_paragraph_list_item_or_table_row_has_more_than_80_words() throws IOException {
        for (Path page : SnippetsTest.documents()) {
            String prose = Files.readString(page).replaceAll("(?s)```.*?```", "");
            assertThat(prose.split("\\n\\s*\\n|\\n(?= *(- |\\d+\\. |\\|))", -1))
                    .as("paragraphs of %s", page)
                    .filteredOn(paragraph -> paragraph.strip().split("\\s+", -1).length > 80)
                    .isEmpty();
        }
    }

    /** As they are named in links. */
    private static List<String> headings(Path document) throws IOException {
        return Files.readAllLines(document).stream()
                .filter(line -> line.startsWith("#"))
                .map(line -> line.replaceFirst("#+ ", "").toLowerCase(Locale.ROOT))
                .map(line -> line.replaceAll("[^\\w\\- ]", "").replace(' ', '-'))
                .toList();
    }

    @Test
    void the_manual_and_the_api_state_the_same_guarantees() throws IOException {
        List<String> manual = Files.readAllLines(ROOT.resolve("docs/reference/guarantees.md")).stream()
                .dropWhile(line -> !line.equals("## Guarantees"))
                .skip(1)
                .takeWhile(line -> !line.startsWith("## "))
                .filter(line -> line.startsWith("- "))
                .map(line -> "<li>" + line.substring(2).replaceAll("`([^`]*)`", "{@code $1}"))
                .toList();
        String api = Files.readString(ROOT.resolve("fanout-core/src/main/java/dev/fanout/Fanout.java"));
        assertThat(api.replaceAll("\\s+\\* +", " ")).contains("<ul> " + String.join(" ", manual) + " </ul>");
    }
}
