// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.documents;

import dev.fanout.HistoryPolicy;
import dev.fanout.StartRefusedException;
import dev.fanout.StreamSpec;
import dev.fanout.documents.Documents;
import dev.fanout.spring.boot.internal.FanoutProperties;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;

/** Builds a definition from the properties {@code fanout.documents.<name>.*}. An exception names the rejected property. */
final class DocumentMapping {

    private final String prefix;
    private Documents definition;

    private DocumentMapping(String name) {
        prefix = "fanout.documents." + name;
        definition = convert("", name, Documents::of);
    }

    static Documents map(String name, FanoutProperties.Document from) {
        return new DocumentMapping(name).apply(from);
    }

    private Documents apply(FanoutProperties.Document from) {
        if ((from.view() == null) == (from.query() == null)) {
            throw StartRefusedException.of(prefix + " needs one source", "set either view or query");
        }
        set(".view", from.view(), Documents::view);
        set(".query", from.query(), Documents::query);
        set(".id-columns", from.idColumns(), (to, columns) -> to.idColumns(array(columns)));
        set(
                ".partial-children",
                from.partialChildren(),
                (to, names) -> names.isEmpty() ? to : to.partialChildren(array(names)));
        set(".unwatched", from.unwatched(), (to, names) -> names.isEmpty() ? to : to.unwatched(array(names)));
        set(
                ".refresh-all-on",
                from.refreshAllOn(),
                (to, names) -> names.isEmpty() ? to : to.refreshAllOn(array(names)));
        set(".allow-row-security", from.allowRowSecurity(), (to, allowed) -> allowed ? to.allowRowSecurity() : to);
        set(".revision", from.revision(), Documents::revision);
        // Setting the default would keep a refresh from committing several pages together.
        set(".page-size", from.pageSize(), (to, size) -> size == 500 ? to : to.pageSize(size));
        set(".refresh-rate", from.refreshRate(), Documents::refreshRate);
        set(".deletion-limit", from.deletionLimit(), Documents::deletionLimit);
        set(".sweep-budget", from.sweepBudget(), Documents::sweepBudget);
        for (int i = 0; i < from.tables().size(); i++) {
            watch(".tables[" + i + "]", from.tables().get(i));
        }
        int partitions = convert(".partitions", from.partitions(), StreamSpec.named(definition.name())::partitions)
                .partitions();
        HistoryPolicy history = convert(".history", from.history(), HistoryPolicy::parse);
        definition = definition.stream(stream -> stream.partitions(partitions).history(history));
        return from.installTriggers() ? definition.installTriggers() : definition;
    }

    private void watch(String key, FanoutProperties.Table table) {
        String name = table.name();
        String lookup = table.lookup();
        if (name == null || table.key().isEmpty()) {
            throw StartRefusedException.of(prefix + key + " is incomplete", "set its name and its key");
        }
        set(
                key,
                name,
                (to, same) -> lookup == null ? to.table(name, table.key()) : to.table(name, table.key(), lookup));
        set(
                key + ".columns",
                table.columns(),
                (to, columns) -> columns.isEmpty() ? to : to.columns(name, array(columns)));
    }

    private <V> void set(String key, @Nullable V value, BiFunction<Documents, V, Documents> setter) {
        if (value != null) {
            definition = convert(key, value, present -> setter.apply(definition, present));
        }
    }

    private <V, R> R convert(String key, V value, Function<V, R> conversion) {
        try {
            return conversion.apply(value);
        } catch (IllegalArgumentException rejected) {
            throw new InvalidConfigurationPropertyValueException(prefix + key, value, rejected.getMessage());
        }
    }

    private static String[] array(List<String> names) {
        return names.toArray(String[]::new);
    }
}
