// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import dev.fanout.spi.Layout;
import dev.fanout.spi.Leases.Survey;
import dev.fanout.spi.Store;
import dev.fanout.spi.StreamPartition;
import dev.fanout.spi.internal.LogProbes;
import dev.fanout.spi.internal.ParkedSelections;
import dev.fanout.spi.internal.ProblemKind;
import dev.fanout.spi.internal.engine.HandlerDeclarations.Handler;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/**
 * Reports events that a handler takes, but that were appended only to other streams. It checks the log, because a process that only
 * appends is not registered. It queries only when another stream of a handler's entity types has grown. Not thread-safe.
 */
final class UnroutedEventMonitor {

    /** The records to check per partition and survey. */
    private static final int BATCH_SIZE = 5_000;

    private final Store<?> store;
    private final Map<Handler, Set<String>> eventTypes = new LinkedHashMap<>();
    private final Map<StreamPartition, Long> checked = new HashMap<>();
    private Instant since = Instant.EPOCH;

    UnroutedEventMonitor(Store<?> store) {
        this.store = store;
    }

    void watch(Handler handler, Set<String> types) {
        eventTypes.put(handler, types);
    }

    void starting() {
        if (!eventTypes.isEmpty()) {
            checked.putAll(store.leases().survey().heads());
            store.extension(ParkedSelections.class).ifPresent(clock -> since = clock.now());
        }
    }

    void onSurvey(Survey survey) {
        survey.heads().forEach((partition, head) -> {
            long from = checked.getOrDefault(partition, 0L);
            long to = Math.min(head, from + BATCH_SIZE);
            if (from < to) {
                eventTypes.forEach((handler, types) -> check(handler, types, survey.layout(), partition, from, to));
            }
            checked.put(partition, to);
        });
    }

    private void check(
            Handler handler, Set<String> types, Layout layout, StreamPartition partition, long from, long to) {
        String name = handler.name();
        Layout.Stream own = layout.attachment(name)
                .flatMap(child -> layout.stream(child.stream()))
                .orElse(null);
        Layout.Stream other = layout.stream(partition.stream()).orElse(null);
        if (own == null
                || other == null
                || own.no() == other.no()
                || Collections.disjoint(other.entityTypes(), handler.entityTypes())) {
            return;
        }
        if (store.extension(LogProbes.class)
                .filter(probes -> probes.hasUnrouted(partition, from, to, types, own.no(), since))
                .isPresent()) {
            String cause = "the handler has missed events that a process appended to stream '" + other.name()
                    + "' but not to '" + own.name()
                    + "', since " + since.truncatedTo(ChronoUnit.SECONDS)
                    + " (this node's start; earlier events were not checked here). That process runs fanout before 0.7, or selects its own streams";
            String remedy = "Upgrade that process, or declare stream '" + own.name()
                    + "' in it. Publish the events again if the"
                    + " handler needs them, but note that every other handler then gets them twice."
                    + " Then run `fanout resolve events_not_routed " + name + "`.";
            store.distances()
                    .report(ProblemKind.EVENTS_NOT_ROUTED.problem(name, cause, remedy), ProblemKind.UNTIL_RESOLVED);
        }
    }
}
