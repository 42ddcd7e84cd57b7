// SPDX-License-Identifier: Apache-2.0
package dev.fanout.micrometer;

import dev.fanout.Audits.Pass;
import dev.fanout.Audits.State;
import dev.fanout.Audits.Summary;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;

/** The gauges of all audits. One query per refresh supplies all of them. */
final class AuditMeters extends KeyedMeters<String, Summary> {

    private static final Map<String, ToDoubleFunction<Summary>> KINDS =
            Map.of("missing", Summary::missing, "different", Summary::different, "excess", Summary::excess);

    private final Supplier<List<Summary>> source;

    AuditMeters(Supplier<List<Summary>> source, MeterGroup parent) {
        super(parent, Summary::name);
        this.source = source;
    }

    /** A failure must fail the whole refresh. Otherwise the alerts on findings would end, and no other would start. */
    void refresh() {
        update(source.get());
    }

    @Override
    List<MeterGroup> register(MeterGroup parent, String name) {
        MeterGroup group = parent.with("audit", name);
        group.timeGauge(
                "fanout.audit.pass.age",
                "Time since the last complete pass, or since the audit first started",
                read(name, audit -> (double) audit.age().toMillis()));
        group.gauge(
                "fanout.audit.up",
                "0 if the audit fails, or no node runs it",
                read(name, audit -> audit.state() == State.FAILING || audit.state() == State.STOPPED ? 0 : 1));
        group.gauge(
                "fanout.audit.checked.entries",
                "Entries that the last complete pass examined",
                readPass(name, Pass::checked));
        group.gauge(
                "fanout.audit.skipped.entries",
                "Entries that the last complete pass could not judge",
                readPass(name, Pass::skipped));
        group.gauge(
                "fanout.audit.repaired.entries", "Entries that the audit has repaired", read(name, Summary::repaired));
        List<MeterGroup> all = new ArrayList<>(List.of(group));
        KINDS.forEach((kind, count) -> {
            MeterGroup ofKind = group.with("kind", kind);
            ofKind.gauge("fanout.audit.findings", "Entries that are wrong now", read(name, count));
            all.add(ofKind);
        });
        return all;
    }

    private DoubleSupplier readPass(String name, ToLongFunction<Pass> value) {
        return read(
                name,
                audit -> audit.lastPass()
                        .map(pass -> (double) value.applyAsLong(pass))
                        .orElse(Double.NaN));
    }
}
