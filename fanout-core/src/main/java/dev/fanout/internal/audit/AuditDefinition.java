// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.audit;

import dev.fanout.Audit;
import dev.fanout.AuditSource;
import dev.fanout.AuditedStore;
import dev.fanout.ChildSpec;
import dev.fanout.StartRefusedException;
import dev.fanout.internal.topology.EngineConfig;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A declared audit with its defaults resolved.
 *
 * @param child the audited child; null in shadow mode
 * @param source the source; null if the newest events are expected
 */
public record AuditDefinition(
        String name,
        Audit settings,
        @Nullable ChildSpec<?> child,
        AuditedStore store,
        @Nullable AuditSource source) {

    /**
     * Checks all audits of an engine.
     *
     * @throws StartRefusedException if one cannot run
     */
    public static void checkAll(EngineConfig<?> config) {
        config.children().forEach(child -> check(child, config, config.children()));
        config.shadowAudits().forEach((name, settings) -> shadow(name, settings).checkRepair());
    }

    /**
     * Checks a child's audit, if it has one.
     *
     * @throws StartRefusedException if it cannot run, or a shadow audit has the child's name
     */
    public static void check(ChildSpec<?> child, EngineConfig<?> config, List<? extends ChildSpec<?>> children) {
        if (config.shadowAudits().containsKey(child.name())) {
            throw StartRefusedException.of(
                    "a child and a shadow audit are both named '" + child.name() + "':",
                    "rename the audit, or declare it on the child with audit(..)");
        }
        if (child.auditSettings() != null) {
            of(child, config, children).checkRepair();
        }
    }

    /** Resolves a shadow audit. */
    public static AuditDefinition shadow(String name, Audit settings) {
        AuditedStore store = settings.store();
        if (store == null || settings.source() == null) {
            throw refusal(name, "shadow mode has no defaults: set both source(..) and store(..)");
        }
        return new AuditDefinition(name, settings, null, store, settings.source());
    }

    /** Resolves the audit of a child that has one. */
    public static AuditDefinition of(
            ChildSpec<?> child, EngineConfig<?> config, List<? extends ChildSpec<?>> children) {
        Audit settings = Objects.requireNonNull(child.auditSettings());
        Object projection = child.transactional() != null ? child.transactional() : child.projection();
        if (projection == null) {
            throw refusal(child.name(), "a queue or a stream has no store: remove audit(), or audit a projection");
        }
        AuditedStore store = settings.store();
        if (store == null && projection instanceof AuditedStore own) {
            store = own;
        }
        if (store == null) {
            throw refusal(
                    child.name(),
                    "its store cannot be read: implement AuditedStore in the projection, or pass one with"
                            + " audit(Audit.defaults().store(..))");
        }
        AuditSource source = settings.source() != null ? settings.source() : streamSource(child, config, children);
        if (source == null && !child.isLatestOnly()) {
            throw refusal(
                    child.name(),
                    "its expected values are unknown: declare latestOnly() if each event has the whole"
                            + " state, or pass a source with audit(Audit.defaults().source(..))");
        }
        return new AuditDefinition(child.name(), settings, child, store, source);
    }

    private static @Nullable AuditSource streamSource(
            ChildSpec<?> child, EngineConfig<?> config, List<? extends ChildSpec<?>> children) {
        String stream = String.valueOf(child.stream());
        AuditSource source = config.auditSources().get(stream);
        for (ChildSpec<?> parent : children) {
            if (source == null && stream.equals(parent.target())) {
                source = streamSource(parent, config, children);
            }
        }
        return source;
    }

    /** Only checks a declaration. A framework's store may know the answer later, and the repair is then refused in the status. */
    private void checkRepair() {
        if (settings.repairCap() > 0 && !canRepair()) {
            throw refusal(
                    name,
                    "it has repairUpTo(..), but its store cannot repair: implement repair(..) and canRepair() in "
                            + store.getClass().getName() + ", or remove repairUpTo(..)");
        }
    }

    private static StartRefusedException refusal(String name, String why) {
        return new StartRefusedException("audit '" + name + "' cannot run: " + why);
    }

    boolean canRepair() {
        return store.canRepair() || (source != null && source.isPayload());
    }

    /** Returns whether each entry follows from one event of its own entity. */
    boolean followsEvents() {
        return child != null && (source == null || source.isPayload());
    }

    /** Returns how often the audit polls for requests and recent changes, in nanoseconds. */
    long tick() {
        return graceBetween(1, Duration.ofMillis(100), Duration.ofSeconds(2));
    }

    /** Returns how long a suspect waits for the source or the child before it is skipped, in nanoseconds. */
    long patience() {
        return graceBetween(12, Duration.ofSeconds(5), Duration.ofMinutes(2));
    }

    private long graceBetween(int factor, Duration least, Duration most) {
        return Math.clamp(factor * settings.grace().toNanos(), least.toNanos(), most.toNanos());
    }

    /** Returns the time that the budget allows for a number of rows, in nanoseconds. */
    long cost(long rows) {
        return rows * 1_000_000_000L / settings.rowsPerSecond();
    }

    /** Returns the number of rows that the budget allows in a time, from 1 to the size of a batch. */
    int rowsIn(long nanos) {
        return (int) Math.max(1, Math.min(Comparison.BATCH, nanos / 1e9 * settings.rowsPerSecond()));
    }
}
