// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.opening;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.internal.schedule.ScheduleClock;
import dev.fanout.postgres.MigrationMode;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Shop;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.lang.module.ModuleDescriptor;
import java.lang.module.ModuleFinder;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.postgresql.ds.PGSimpleDataSource;

/** Runs an application in its own JVM, packaged in the ways that users package it. */
@FanoutTest
@Tag("long")
class PackagingTest {

    private static final String MAIN = PackagedApplication.class.getName();
    private static final String WITHOUT_FLYWAY =
            "postgresql-\\d.*|HikariCP.*|jackson-(annotations|(core|databind)-3).*|slf4j.*|jspecify.*";
    private static final String RUNTIME = WITHOUT_FLYWAY + "|flyway.*|commons-(text|lang3).*";

    private final TestDatabase database;

    @TempDir
    private Path folder;

    PackagingTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void empty() {
        database.execute("drop schema if exists fanout cascade");
    }

    /** The application in the mode VALIDATE. */
    static final class Validating {

        private Validating() {}

        public static void main(String[] arguments) throws Exception {
            PGSimpleDataSource source = new PGSimpleDataSource();
            source.setUrl(arguments[0]);
            source.setUser(arguments[1]);
            source.setPassword(arguments[2]);
            PackagedApplication.deliverOne(PostgresStore.builder(source)
                    .migration(MigrationMode.VALIDATE)
                    .build());
        }
    }

    @Test
    void validate_runs_without_flyway() throws Exception {
        Shop.on(database.dataSource()).close();
        database.execute("delete from fanout.stream");

        assertDelivers("-cp", joined(classPath(WITHOUT_FLYWAY)), Validating.class.getName());
    }

    @Test
    void the_schema_is_migrated_without_flyway() throws Exception {
        assertDelivers("-cp", joined(classPath(WITHOUT_FLYWAY)), MAIN);
    }

    @Test
    void a_shaded_jar_runs_without_merged_service_files() throws Exception {
        assertDelivers("-cp", shade(classPath(RUNTIME)).toString(), MAIN);
    }

    @Test
    void the_first_start_loads_no_flyway_class_and_runs_none_of_the_applications_migrations() throws Exception {
        Path host = folder.resolve("host");
        for (String file : List.of("db/callback/afterMigrate", "db/migration/afterMigrate", "db/migration/V99__host")) {
            write(host.resolve(file + ".sql"), "select 1 / 0;");
        }
        Path callback = write(host.resolve("db/callback/Audit.java"), """
                package db.callback;
                import org.flywaydb.core.api.callback.*;
                public class Audit extends BaseCallback {
                    public Audit() { System.exit(3); }
                    public void handle(Event event, Context context) {}
                }
                """);
        compile(List.of("-cp", joined(classPath(RUNTIME)), callback.toString()));

        String output =
                assertDelivers("-verbose:class", "-cp", host + File.pathSeparator + joined(classPath(RUNTIME)), MAIN);

        assertThat(output.lines().filter(line -> line.contains(" org.postgresql.")))
                .isNotEmpty();
        assertThat(output.lines().filter(line -> line.contains(" org.flywaydb.")))
                .isEmpty();
    }

    /** Configures Flyway from text alone, as its command line does. */
    static final class FlywayCommand {

        private FlywayCommand() {}

        public static void main(String[] arguments) {
            Flyway.configure()
                    .configuration(Map.of(
                            "flyway.url", arguments[0],
                            "flyway.user", arguments[1],
                            "flyway.password", arguments[2],
                            "flyway.schemas", "scanned",
                            "flyway.callbacks", "dev/fanout/postgres/flyway"))
                    .load()
                    .migrate();
        }
    }

    @Test
    void flyway_finds_the_callback_by_scanning_and_needs_no_pool() throws Exception {
        String libraries = "postgresql-\\d.*|jackson.*|slf4j.*|flyway.*|commons-(text|lang3).*";

        assertDelivers("-cp", joined(classPath(libraries)), FlywayCommand.class.getName());

        Shop shop = new Shop(PostgresStore.builder(database.dataSource())
                .migration(MigrationMode.VALIDATE)
                .build());
        shop.close();
        assertThat(shop.layout().streams()).hasSize(1);
    }

    /** Compiles the modules from source, which also checks their descriptors: the build adds those to the jars unchecked. */
    @Test
    void an_application_module_needs_to_require_only_the_store() throws Exception {
        Path modules = folder.resolve("modules");
        String optional = "|jackson.*|spring-(beans|context|core|jdbc|orm|tx).*|jakarta.persistence.*|checker-qual.*";
        String compilePath = modules + File.pathSeparator + joined(jars(RUNTIME + optional));
        for (String name : List.of("fanout-core", "fanout-postgres")) {
            Path source = Path.of("../..", name, "src/main");
            Path classes = Files.createDirectories(folder.resolve(name));
            List<String> arguments = new ArrayList<>(List.of("-p", compilePath, "-d", classes.toString()));
            files(source).stream()
                    .map(Path::toString)
                    .filter(file -> file.endsWith(".java"))
                    .forEach(arguments::add);
            Files.createDirectories(modules);
            compile(arguments);
            ModuleDescriptor module =
                    ModuleFinder.of(classes).findAll().iterator().next().descriptor();
            assertThat(module.exports()).map(ModuleDescriptor.Exports::source).hasSameElementsAs(module.packages());
            // The service loader throws for a service that its caller's module does not declare.
            assertThat(module.uses().contains(ScheduleClock.class.getName())).isEqualTo(name.equals("fanout-core"));
            List<Path> parts = Stream.of(classes, source.resolve("resources"))
                    .filter(Files::exists)
                    .toList();
            Files.move(shade(parts), modules.resolve(name + ".jar"));
        }
        Path descriptor = write(folder.resolve("module-info.java"), "module app { requires dev.fanout.postgres; }");
        String runPath = modules + File.pathSeparator + joined(jars(RUNTIME));
        String main = "src/test/java/" + MAIN.replace('.', '/') + ".java";
        compile(List.of("-p", runPath, "-d", modules.resolve("app").toString(), descriptor.toString(), main));

        assertDelivers("-p", runPath, "-m", "app/" + MAIN);
    }

    /** Returns the output of the application. */
    private String assertDelivers(String... launch) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.add("-XX:TieredStopAtLevel=1");
        command.addAll(List.of(launch));
        command.addAll(List.of(database.jdbcUrl(), database.user(), database.password()));
        Path output = folder.resolve("output.txt");
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output.toFile());
        builder.environment().putAll(Map.of("FLYWAY_TARGET", "1", "FLYWAY_TABLE", "host_history"));
        Process process = builder.start();
        try {
            boolean succeeded = process.waitFor(2, TimeUnit.MINUTES) && process.exitValue() == 0;
            assertThat(succeeded).as("%s", Files.readString(output)).isTrue();
            return Files.readString(output);
        } finally {
            process.destroyForcibly().waitFor();
        }
    }

    /** Packs folders and jars into one jar. The first file of a name wins. */
    private Path shade(List<Path> parts) throws IOException {
        Map<String, ByteArrayOutputStream> entries = new LinkedHashMap<>();
        for (Path part : parts) {
            try (FileSystem jar = Files.isDirectory(part) ? null : FileSystems.newFileSystem(part)) {
                Path root = jar == null ? part : jar.getPath("/");
                for (Path file : files(root)) {
                    String name = root.relativize(file).toString().replace(File.separatorChar, '/');
                    if (entries.putIfAbsent(name, new ByteArrayOutputStream()) == null) {
                        Files.copy(file, entries.get(name));
                    }
                }
            }
        }
        Path shaded = folder.resolve("shaded.jar");
        try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(shaded))) {
            out.setLevel(0);
            for (Map.Entry<String, ByteArrayOutputStream> entry : entries.entrySet()) {
                out.putNextEntry(new JarEntry(entry.getKey()));
                entry.getValue().writeTo(out);
            }
        }
        return shaded;
    }

    private static void compile(List<String> arguments) {
        ByteArrayOutputStream errors = new ByteArrayOutputStream();
        String[] all = Stream.concat(Stream.of("-proc:none", "-encoding", "UTF-8"), arguments.stream())
                .toArray(String[]::new);
        int exit = ToolProvider.getSystemJavaCompiler().run(null, errors, errors, all);
        assertThat(exit).as("%s", errors.toString(StandardCharsets.UTF_8)).isZero();
    }

    /** The project's own classes, and the libraries whose file names match. */
    private static List<Path> classPath(String libraries) {
        return Stream.concat(entries().filter(Files::isDirectory), jars("fanout-.*|" + libraries).stream())
                .toList();
    }

    private static List<Path> jars(String names) {
        return entries()
                .filter(Files::isRegularFile)
                .filter(jar -> jar.getFileName().toString().matches(names))
                .toList();
    }

    private static Stream<Path> entries() {
        return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(entry -> !entry.isEmpty())
                .map(Path::of);
    }

    private static List<Path> files(Path root) throws IOException {
        try (Stream<Path> all = Files.walk(root)) {
            return all.filter(Files::isRegularFile).toList();
        }
    }

    private static String joined(List<Path> paths) {
        return paths.stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator));
    }

    private static Path write(Path file, String text) throws IOException {
        Files.createDirectories(file.getParent());
        return Files.writeString(file, text);
    }
}
