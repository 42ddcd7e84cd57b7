// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal;

import dev.fanout.StartRefusedException;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.boot.context.properties.source.UnboundElementsSourceFilter;
import org.springframework.core.env.Environment;

/**
 * Rejects misspelled {@code fanout.*} keys. {@code ignoreUnknownFields = false} cannot do this, because other properties classes
 * bind keys under the same prefix. Like Spring Boot, it skips environment variables and system properties: Kubernetes sets
 * {@code FANOUT_PORT} for a service of that name.
 */
public final class UnknownProperties {

    private static final ConfigurationPropertyName PREFIX = ConfigurationPropertyName.of("fanout");
    private static final Set<String> BOUND_ELSEWHERE = Set.of("metrics", "health", "console");
    private static final String STREAM_HINT = " (a stream has " + keys(FanoutProperties.Stream.class)
            + ", and a stream name with a dot needs brackets, as in fanout.streams[shop.orders].entities)";
    private static final String DOCUMENTS_HINT = " (a definition has " + keys(FanoutProperties.Document.class)
            + ", each element of the list of tables has " + keys(FanoutProperties.Table.class)
            + ", and a name with a dot needs brackets)";
    private static final String AUDIT_HINT =
            " (an audit has " + keys(FanoutProperties.Audit.class) + ", and a name with a dot needs brackets)";
    private static final String SINK_HINT =
            " (fanout.opensearch.<name> has " + keys(SinkProperties.OpenSearch.class) + ", fanout.kafka.<name> has "
                    + keys(SinkProperties.Kafka.class) + ", and a name with a dot needs brackets)";

    private UnknownProperties() {}

    /**
     * Checks all keys under {@code fanout}.
     *
     * @param environment the application's environment
     * @throws StartRefusedException if a key is unknown
     */
    public static void reject(Environment environment) {
        Set<String> unknown = new TreeSet<>();
        for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
            if (source instanceof IterableConfigurationPropertySource names
                    && new UnboundElementsSourceFilter().apply(source)) {
                names.stream()
                        .filter(name -> PREFIX.isAncestorOf(name) && !isKnown(name))
                        .forEach(name -> unknown.add(name.toString()));
            }
        }
        if (!unknown.isEmpty()) {
            throw StartRefusedException.of(
                    "unknown properties " + unknown + ":",
                    "correct or remove them"
                            + (unknown.stream().anyMatch(key -> key.startsWith("fanout.streams")) ? STREAM_HINT : "")
                            + (unknown.stream().anyMatch(key -> key.startsWith("fanout.audits")) ? AUDIT_HINT : "")
                            + (unknown.stream().anyMatch(key -> key.matches("fanout.(opensearch|kafka).*"))
                                    ? SINK_HINT
                                    : "")
                            + (unknown.stream().anyMatch(key -> key.startsWith("fanout.documents"))
                                    ? DOCUMENTS_HINT
                                    : ""));
        }
    }

    private static boolean isKnown(ConfigurationPropertyName name) {
        String group = name.getElement(1, Form.UNIFORM);
        if (BOUND_ELSEWHERE.contains(group)) {
            return true;
        }
        return switch (group) {
            case "streams" -> matches(name, 3, FanoutProperties.Stream.class);
            case "documents" ->
                isInTable(name)
                        ? matches(name, 5, FanoutProperties.Table.class)
                        : matches(name, 3, FanoutProperties.Document.class);
            case "audits" -> matches(name, 3, FanoutProperties.Audit.class);
            case "ratelimits" -> matches(name, 3, FanoutProperties.RateLimit.class);
            case "opensearch" -> name.getNumberOfElements() != 3 && matches(name, 3, SinkProperties.OpenSearch.class);
            case "kafka" -> name.getNumberOfElements() != 3 && matches(name, 3, SinkProperties.Kafka.class);
            case "indexprefix" -> name.getNumberOfElements() == 2;
            case "lag" -> matches(name, 2, FanoutProperties.Lag.class);
            default -> matches(name, 1, FanoutProperties.class);
        };
    }

    private static boolean isInTable(ConfigurationPropertyName name) {
        return name.getNumberOfElements() > 4
                && name.getElement(3, Form.UNIFORM).equals("tables")
                && name.isNumericIndex(4);
    }

    /** A name that ends before the index is an empty YAML node, which the binder judges. */
    private static boolean matches(ConfigurationPropertyName name, int index, Class<? extends Record> type) {
        int length = name.getNumberOfElements() - (name.isLastElementIndexed() ? 1 : 0);
        return length <= index
                || (length == index + 1
                        && keys(type).stream()
                                .anyMatch(key -> key.replace("-", "").equals(name.getElement(index, Form.UNIFORM))));
    }

    private static List<String> keys(Class<? extends Record> type) {
        return Arrays.stream(type.getRecordComponents())
                .map(RecordComponent::getName)
                .map(DataObjectPropertyName::toDashedForm)
                .toList();
    }
}
