// SPDX-License-Identifier: Apache-2.0
package dev.fanout.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks what the published modules offer to an application. */
class PublicApiTest {

    private static final int MAX_TYPES = 260;

    private static final Pattern MODULE = Pattern.compile("<module>(.+?)</module>");

    /**
     * The members that may name an internal type. The Javadoc hides them. The engine reads a store's parts through the
     * first, and fanout's own tests and {@code TestTime} call the others.
     */
    private static final Pattern HIDDEN_MEMBER =
            Pattern.compile("(.*#storage|.*\\.MemoryDatabase#(connect|ageRecords|removeRecords|waits)) -> .*");

    private static final Path ROOT = root();
    private static final Path LIST = ROOT.resolve("docs/maintainers/public-types.txt");

    private static PublicApi api;

    @BeforeAll
    static void parsePublishedModules() throws IOException {
        api = new PublicApi(publishedSources(ROOT));
    }

    @Test
    void the_list_has_exactly_the_public_types() throws IOException {
        if (Boolean.getBoolean("fanout.api.write")) {
            Files.writeString(LIST, String.join("\n", api.types) + "\n");
        }
        assertThat(api.types)
                .as("Make a type public only if an application calls it. Then run with -Dfanout.api.write=true")
                .containsExactlyElementsOf(Files.readAllLines(LIST));
    }

    @Test
    void few_types_are_public() {
        assertThat(api.types.size()).as("public types").isLessThanOrEqualTo(MAX_TYPES);
    }

    @Test
    void no_public_signature_names_an_internal_type() {
        assertThat(api.leaks)
                .filteredOn(HIDDEN_MEMBER.asMatchPredicate().negate())
                .isEmpty();
    }

    @Test
    void the_check_finds_nested_types_and_each_kind_of_signature(@TempDir Path folder) throws IOException {
        Path source = Files.writeString(folder.resolve("A.java"), """
                package dev.fanout;
                import dev.fanout.internal.store.X;
                public class A<T extends X> {
                    public X[] field;
                    X hidden;
                    public A(X.Nested parameter) {}
                    protected void fails() throws X {}
                    public void clean() { new X(); }
                    public interface B extends X {
                        java.util.List<? extends dev.fanout.postgres.internal.Y> result();
                        record C(X component) {}
                    }
                    static class Hidden { public class D extends X {} }
                }
                """);

        PublicApi found = new PublicApi(List.of(source));

        assertThat(found.types).containsExactly("dev.fanout.A", "dev.fanout.A.B", "dev.fanout.A.B.C");
        assertThat(found.leaks)
                .map(leak -> leak.replace("dev.fanout.", ""))
                .containsExactlyInAnyOrder(
                        "A -> internal.store.X",
                        "A#field -> internal.store.X",
                        "A#<init> -> internal.store.X",
                        "A#fails -> internal.store.X",
                        "A.B -> internal.store.X",
                        "A.B#result -> postgres.internal.Y",
                        "A.B.C#component -> internal.store.X");
    }

    /** Returns the main sources of each module that Maven deploys, in any profile. */
    private static List<Path> publishedSources(Path module) throws IOException {
        String pom = Files.readString(module.resolve("pom.xml"));
        Path main = module.resolve("src/main/java");
        List<Path> sources = new ArrayList<>();
        if (pom.contains("<maven.deploy.skip>false<") && Files.isDirectory(main)) {
            try (Stream<Path> files = Files.walk(main)) {
                files.filter(file -> file.toString().endsWith(".java")).forEach(sources::add);
            }
        }
        for (Matcher child = MODULE.matcher(pom); child.find(); ) {
            sources.addAll(publishedSources(module.resolve(child.group(1))));
        }
        return sources;
    }

    private static Path root() {
        Path at = Path.of("").toAbsolutePath();
        while (!Files.isDirectory(at.resolve("fanout-core"))) {
            at = at.getParent();
        }
        return at;
    }
}
