// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.documents;

import dev.fanout.HistoryPolicy;
import dev.fanout.StartRefusedException;
import dev.fanout.StreamSpec;
import dev.fanout.documents.Documents;
import dev.fanout.spring.boot.internal.FanoutProperties;
import dev.fanout.spring.boot.internal.PropertyMapping;
import dev.fanout.spring.boot.internal.PropertyMapping.Target;
import java.util.List;
import java.util.function.BiFunction;

/** Builds a definition from the properties {@code fanout.documents.<name>.*}. An exception names the rejected property. */
final class DocumentMapping {

    private DocumentMapping() {}

    static Documents map(String name, FanoutProperties.Document from) {
        String key = "documents." + name;
        Target<Documents> target = new Target<>(PropertyMapping.convert(key, name, Documents::of));
        if ((from.view() == null) == (from.query() == null)) {
            throw StartRefusedException.of("fanout." + key + " needs one source", "set either view or query");
        }
        target.set(key + ".view", from.view(), Documents::view)
                .set(key + ".query", from.query(), Documents::query)
                .set(key + ".id-columns", from.idColumns(), (to, ids) -> to.idColumns(ids.toArray(String[]::new)))
                .set(key + ".partial-children", from.partialChildren(), ifAny(Documents::partialChildren))
                .set(key + ".unwatched", from.unwatched(), ifAny(Documents::unwatched))
                .set(key + ".refresh-all-on", from.refreshAllOn(), ifAny(Documents::refreshAllOn))
                .set(key + ".allow-row-security", from.allowRowSecurity(), (to, on) -> on ? to.allowRowSecurity() : to)
                .set(key + ".revision", from.revision(), Documents::revision)
                // Setting the default would keep a refresh from committing several pages together.
                .set(key + ".page-size", from.pageSize(), (to, size) -> size == 500 ? to : to.pageSize(size))
                .set(key + ".refresh-rate", from.refreshRate(), Documents::refreshRate)
                .set(key + ".deletion-limit", from.deletionLimit(), Documents::deletionLimit)
                .set(key + ".sweep-budget", from.sweepBudget(), Documents::sweepBudget);
        for (int i = 0; i < from.tables().size(); i++) {
            watch(target, key + ".tables[" + i + "]", from.tables().get(i));
        }
        StreamSpec named = StreamSpec.named(target.get().name());
        int partitions = PropertyMapping.convert(key + ".partitions", from.partitions(), named::partitions)
                .partitions();
        HistoryPolicy history = PropertyMapping.convert(key + ".history", from.history(), HistoryPolicy::parse);
        Documents definition =
                target.get().stream(stream -> stream.partitions(partitions).history(history));
        return from.installTriggers() ? definition.installTriggers() : definition;
    }

    private static void watch(Target<Documents> target, String key, FanoutProperties.Table table) {
        String name = table.name();
        String lookup = table.lookup();
        if (name == null || table.key().isEmpty()) {
            throw StartRefusedException.of("fanout." + key + " is incomplete", "set its name and its key");
        }
        List<String> ids = table.key();
        target.set(key, name, (to, _) -> lookup == null ? to.table(name, ids) : to.table(name, ids, lookup))
                .set(key + ".columns", table.columns(), ifAny((to, columns) -> to.columns(name, columns)));
    }

    private static BiFunction<Documents, List<String>, Documents> ifAny(
            BiFunction<Documents, String[], Documents> set) {
        return (to, names) -> names.isEmpty() ? to : set.apply(to, names.toArray(String[]::new));
    }
}
