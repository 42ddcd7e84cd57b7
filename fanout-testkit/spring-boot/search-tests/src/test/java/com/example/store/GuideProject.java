// SPDX-License-Identifier: Apache-2.0
package com.example.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Enumeration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.ToolProvider;

/** The reader's project, compiled from the blocks of the guide. It is the thread's class loader until it is closed. */
final class GuideProject extends URLClassLoader {

    private static final Pattern OWN_FILES =
            Pattern.compile("application\\.properties|schema\\.sql|product-mapping\\.json");

    /** The page's own imports also serve its other snippets, and need their libraries. */
    private static final String IMPORTS = """
            package com.example.shop;
            import java.time.*;
            import java.util.*;
            import org.springframework.data.annotation.Id;
            import org.springframework.data.elasticsearch.annotations.*;
            import org.springframework.data.repository.Repository;
            """;

    private final Path root;
    private final List<String> sources = new ArrayList<>();

    GuideProject(Path root) throws IOException {
        super(new URL[] {root.toUri().toURL()}, Thread.currentThread().getContextClassLoader());
        this.root = root;
        Thread.currentThread().setContextClassLoader(this);
    }

    static List<String> blocks(String chapter, String language) throws IOException {
        // The recipe is an alternative to its chapter's class.
        return Pattern.compile("(?<!recipe-email -->\n)```" + language + "\n(.*?)```", Pattern.DOTALL)
                .matcher(Files.readString(Path.of("../../../docs/guide", chapter + ".md")))
                .results()
                .map(block -> block.group(1))
                .toList();
    }

    /** Adds a chapter's properties, tables, mapping and classes. */
    void follow(String chapter) throws IOException {
        append("application.properties", String.join("", blocks(chapter, "properties")));
        append("product-mapping.json", String.join("", blocks(chapter, "json")));
        for (String sql : blocks(chapter, "sql")) {
            if (sql.startsWith("create table")) {
                append("schema.sql", sql);
            }
        }
        for (String java : blocks(chapter, "java")) {
            addSource(java);
        }
    }

    /** Adds the Spring Data repository to which the chapter on search links. */
    void addRepository() throws IOException {
        String java = Files.readString(Path.of("../../../docs/reference/opensearch.md"))
                .replaceFirst("(?s).*<!-- snippet: search-repository -->\n```java\n(.*?)```.*", "$1");
        for (String type : java.split("\n\n(?=public)", -1)) {
            addSource(IMPORTS + type);
        }
    }

    private void addSource(String source) throws IOException {
        String name = source.replaceFirst("(?sm).*?^(?:public )?(?:class|record|interface) (\\w+).*", "$1");
        sources.add(append(name + ".java", source).toString());
    }

    Path append(String file, String text) throws IOException {
        Files.createDirectories(root.resolve(file).getParent());
        return Files.writeString(root.resolve(file), text, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }

    void compile() {
        String[] arguments = Stream.concat(
                        Stream.of("-parameters", "-proc:none", "-d", root.toString()), sources.stream())
                .toArray(String[]::new);
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments))
                .isZero();
    }

    Class<?> type(String name) throws ClassNotFoundException {
        return loadClass("com.example.shop." + name);
    }

    @Override
    public URL getResource(String name) {
        return OWN_FILES.matcher(name).matches() ? findResource(name) : super.getResource(name);
    }

    @Override
    public Enumeration<URL> getResources(String name) throws IOException {
        return OWN_FILES.matcher(name).matches() ? findResources(name) : super.getResources(name);
    }

    @Override
    public void close() throws IOException {
        Thread.currentThread().setContextClassLoader(getParent());
        super.close();
    }
}
