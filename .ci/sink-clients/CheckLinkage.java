// SPDX-License-Identifier: Apache-2.0
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Compiles the sinks and their snippets on each application's class path. Arguments: the sinks' directories as one
 * path, then each application's directory.
 *
 * <p>Source can compile where a built class does not link, as when a return type changes. So every field and method
 * reference of the built classes must also occur in the recompiled ones.
 */
public final class CheckLinkage {

    /** Matches a constant pool entry in javap's output, unless it names a member of fanout or the JDK. */
    private static final Pattern REFERENCE =
            Pattern.compile("= (Fieldref|Methodref|InterfaceMethodref) .*// (?!dev/fanout/|java/)(.+)");

    public static void main(String[] args) throws IOException {
        List<String> sources = new ArrayList<>();
        Set<String> built = new TreeSet<>();
        String fixtures = "";
        for (String sink : args[0].split(File.pathSeparator)) {
            sources.addAll(files(Path.of(sink, "src/main/java"), ".java"));
            built.addAll(references(Path.of(sink, "target/classes")));
            fixtures += File.pathSeparator + Path.of(sink, "target/test-classes");
        }
        if (built.isEmpty()) {
            throw new IllegalStateException("found no reference to a client: adapt REFERENCE to this JDK's javap");
        }
        for (String application : List.of(args).subList(1, args.length)) {
            System.out.println("Checking " + application);
            Path target = Path.of(application, "target");
            String classPath = Files.readString(target.resolve("test.classpath"));
            compile(sources, classPath, target.resolve("classes"));
            Set<String> missing = new TreeSet<>(built);
            missing.removeAll(references(target.resolve("classes")));
            if (!missing.isEmpty()) {
                throw new IllegalStateException("these members differ; avoid them or use reflection: " + missing);
            }
            compile(files(Path.of(application, "src"), ".java"), classPath + fixtures, target.resolve("test-classes"));
        }
    }

    private static void compile(List<String> sources, String classPath, Path output) {
        run(
                "javac",
                sources,
                "--release",
                "25",
                "-proc:none",
                "-parameters",
                "-encoding",
                "UTF-8",
                "-cp",
                classPath,
                "-d",
                "" + output);
    }

    private static Set<String> references(Path classes) throws IOException {
        return REFERENCE
                .matcher(run("javap", files(classes, ".class"), "-v"))
                .results()
                .map(match -> match.group(1) + " " + match.group(2))
                .collect(Collectors.toSet());
    }

    private static List<String> files(Path directory, String suffix) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.map(Path::toString)
                    .filter(name -> name.endsWith(suffix))
                    .toList();
        }
    }

    private static String run(String tool, List<String> files, String... options) {
        StringWriter output = new StringWriter();
        PrintWriter writer = new PrintWriter(output);
        String[] arguments = Stream.concat(Stream.of(options), files.stream()).toArray(String[]::new);
        if (ToolProvider.findFirst(tool).orElseThrow().run(writer, writer, arguments) != 0) {
            throw new IllegalStateException(tool + " failed:\n" + output);
        }
        return output.toString();
    }
}
