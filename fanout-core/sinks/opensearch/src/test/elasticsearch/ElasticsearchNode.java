// SPDX-License-Identifier: Apache-2.0
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import org.apache.lucene.analysis.TokenStream;
import org.apache.lucene.analysis.standard.StandardTokenizer;
import org.elasticsearch.Build;
import org.elasticsearch.common.logging.LogConfigurator;
import org.elasticsearch.common.settings.Settings;
import org.elasticsearch.env.Environment;
import org.elasticsearch.index.analysis.TokenFilterFactory;
import org.elasticsearch.index.analysis.TokenizerFactory;
import org.elasticsearch.indices.analysis.AnalysisModule.AnalysisProvider;
import org.elasticsearch.node.Node;
import org.elasticsearch.plugins.AnalysisPlugin;
import org.elasticsearch.plugins.Plugin;
import org.elasticsearch.plugins.PluginBundle;
import org.elasticsearch.plugins.PluginsLoader;

/**
 * Runs one Elasticsearch node until standard input closes. Arguments: directory and HTTP port. The Java launcher
 * compiles this file, because Elasticsearch and OpenSearch cannot share a class path.
 */
public final class ElasticsearchNode {

    public static void main(String[] arguments) {
        try {
            LogConfigurator.configureESLogging();
            Settings settings = Settings.builder()
                    .loadFromPath(Path.of(arguments[0], "config", "elasticsearch.yml"))
                    .put("path.home", arguments[0])
                    .put("path.repo", Path.of(arguments[0], "snapshots"))
                    .put("http.port", arguments[1])
                    .build();
            LogConfigurator.configureWithoutConfig(settings);
            Environment environment = new Environment(settings, null);
            EmailAnalysis.install(environment.modulesDir().resolve("email-analysis"));
            var modules = loadModules(environment.modulesDir());
            new Node(environment, PluginsLoader.createPluginsLoader(modules, Set.of(), Map.of(), false)).start();
            System.out.println("node is ready");
            System.in.transferTo(OutputStream.nullOutputStream());
        } catch (Throwable failure) {
            failure.printStackTrace();
        } finally {
            Runtime.getRuntime().halt(0);
        }
    }

    /** Version 9 has a second parameter, for stateless mode. */
    @SuppressWarnings("unchecked")
    private static Set<PluginBundle> loadModules(Path directory) throws ReflectiveOperationException {
        String method = "loadModulesBundles";
        Object modules = Build.current().version().startsWith("8.")
                ? PluginsLoader.class.getMethod(method, Path.class).invoke(null, directory)
                : PluginsLoader.class
                        .getMethod(method, Path.class, boolean.class)
                        .invoke(null, directory, false);
        return (Set<PluginBundle>) modules;
    }

    /** The index of API keys declares an analyzer for email addresses, whose parts the test distribution lacks. */
    public static final class EmailAnalysis extends Plugin implements AnalysisPlugin, TokenFilterFactory {

        static void install(Path module) throws IOException {
            Files.createDirectories(module);
            Files.writeString(module.resolve("plugin-descriptor.properties"), """
                    name=email-analysis
                    description=Analysis for the security index
                    version=1
                    java.version=17
                    elasticsearch.version=%s
                    classname=%s
                    """.formatted(
                            Build.current().version(), EmailAnalysis.class.getName()));
            try (var jar = new JarOutputStream(Files.newOutputStream(module.resolve("plugin.jar")))) {
                for (Class<?> type : ElasticsearchNode.class.getNestMembers()) {
                    String file = type.getName() + ".class";
                    jar.putNextEntry(new JarEntry(file));
                    type.getClassLoader().getResourceAsStream(file).transferTo(jar);
                }
            }
        }

        @Override
        public Map<String, AnalysisProvider<TokenFilterFactory>> getTokenFilters() {
            AnalysisProvider<TokenFilterFactory> unchanged = (index, environment, name, settings) -> this;
            return Map.of("pattern_capture", unchanged, "unique", unchanged);
        }

        @Override
        public Map<String, AnalysisProvider<TokenizerFactory>> getTokenizers() {
            return Map.of(
                    "uax_url_email",
                    (index, environment, name, settings) -> TokenizerFactory.newFactory(name, StandardTokenizer::new));
        }

        @Override
        public String name() {
            return "unchanged";
        }

        @Override
        public TokenStream create(TokenStream tokens) {
            return tokens;
        }
    }
}
