// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal;

import dev.fanout.Audit;
import dev.fanout.FanoutBuilder;
import dev.fanout.HistoryPolicy;
import dev.fanout.LagLimits;
import dev.fanout.Settings;
import dev.fanout.StreamSpec;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.postgres.MigrationMode;
import dev.fanout.postgres.PostgresStore;
import java.time.Duration;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;
import org.springframework.util.unit.DataSize;

/** Applies the properties to the builders. When a builder rejects a value, the exception names the property. */
public final class PropertyMapping {

    private PropertyMapping() {}

    /**
     * Configures the store.
     *
     * @param from the properties
     * @param store the builder of the store
     */
    public static void apply(FanoutProperties from, PostgresStore.Builder store) {
        store.migration(
                from.migration() == FanoutProperties.Migration.MIGRATE
                        ? MigrationMode.MIGRATE
                        : MigrationMode.VALIDATE);
        new Target<>(store)
                .set("schema", from.schema(), PostgresStore.Builder::schema)
                .set(
                        "transactional-deliveries",
                        from.transactionalDeliveries(),
                        PostgresStore.Builder::transactionalDeliveries);
    }

    /**
     * Configures the engine.
     *
     * @param from the properties
     * @param builder the builder of the engine
     */
    public static void apply(FanoutProperties from, FanoutBuilder<?> builder) {
        if (from.shutdownTimeout().isNegative()) {
            throw invalid("shutdown-timeout", from.shutdownTimeout(), "use zero or more");
        }
        builder.settings(settings(from)).lagLimits(lagLimits(from));
        new Target<>(builder).set("node-name", from.nodeName(), FanoutBuilder::nodeName);
        from.streams().forEach((name, stream) -> declare(name, stream, builder));
    }

    /** Applies {@code including} last, because that property alone may extend a stream that a customizer declares. */
    private static void declare(String name, FanoutProperties.Stream from, FanoutBuilder<?> builder) {
        StreamSpec spec = stream(name, from);
        if (from.including().isEmpty() || !spec.equals(StreamSpec.named(name))) {
            builder.stream(name, _ -> spec);
        }
        EngineAccess.of(builder)
                .beforeBuild((streams, stored) -> streams.put(
                        name,
                        new Target<>(streams.getOrDefault(name, spec))
                                .set(
                                        "streams." + name + ".including",
                                        from.including(),
                                        (to, sources) -> to.including(sources.toArray(String[]::new)))
                                .get()));
    }

    /**
     * Configures an audit.
     *
     * @param name the audit's name
     * @param from its properties
     * @param audit the settings that apply where no property is set
     * @return the settings
     */
    public static Audit audit(String name, FanoutProperties.Audit from, Audit audit) {
        String key = "audits." + name;
        return new Target<>(audit)
                .set(key + ".rows-per-second", from.rowsPerSecond(), Audit::rowsPerSecond)
                .set(key + ".interval", from.interval(), Audit::interval)
                .set(key + ".grace", from.grace(), Audit::grace)
                .set(key + ".overdue-after", from.overdueAfter(), Audit::overdueAfter)
                .set(key + ".repair-up-to", from.repairUpTo(), Audit::repairUpTo)
                .set(key + ".allow-partial", from.allowPartial(), Audit::allowPartial)
                .get();
    }

    public static Settings settings(FanoutProperties from) {
        // Settings compares lease and heartbeat after each change. The shortest heartbeat fits every lease.
        return new Target<>(Settings.defaults().heartbeatInterval(Duration.ofMillis(1)))
                .set("lease-length", from.leaseLength(), Settings::leaseLength)
                .set("heartbeat-interval", from.heartbeatInterval(), PropertyMapping::heartbeatInterval)
                .set("poll-interval", from.pollInterval(), Settings::pollInterval)
                .set("awake-for", from.awakeFor(), Settings::awakeFor)
                .set("relay-linger", from.relayLinger(), Settings::relayLinger)
                .set("wake-mode", from.wakeMode(), Settings::wakeMode)
                .set("reconcile-interval", from.reconcileInterval(), Settings::reconcileInterval)
                .set("slab-records", from.slabRecords(), Settings::slabRecords)
                .set("slab-bytes", from.slabBytes(), (to, size) -> to.slabBytes(intBytes(size)))
                .set("linger", from.linger(), Settings::linger)
                .set("checkpoint-interval", from.checkpointInterval(), Settings::checkpointInterval)
                .set("retry-backoff", from.retryBackoff(), Settings::retryBackoff)
                .set("retry-backoff-cap", from.retryBackoffCap(), Settings::retryBackoffCap)
                .set("payload-bytes", from.payloadBytes(), (to, size) -> to.payloadBytes(intBytes(size)))
                .set("batch-bytes", from.batchBytes(), (to, size) -> to.batchBytes(size.toBytes()))
                .set("handler-timeout", from.handlerTimeout(), Settings::handlerTimeout)
                .set("attempts", from.attempts(), Settings::attempts)
                .set("undecided-for", from.undecidedFor(), Settings::undecidedFor)
                .set("retry-schedule", from.retrySchedule(), Settings::retrySchedule)
                .set("pool-limiter", from.poolLimiter(), Settings::poolLimiter)
                .set("stream-retention", from.streamRetention(), Settings::streamRetention)
                .set("retention-floor", from.retentionFloor(), Settings::retentionFloor)
                .set("history-retention", from.historyRetention(), Settings::historyRetention)
                .set("memory-bytes", from.memoryBytes(), (to, size) -> to.memoryBytes(size.toBytes()))
                .get();
    }

    static LagLimits lagLimits(FanoutProperties from) {
        return new Target<>(LagLimits.defaults())
                .set("lag.late", from.lag().late(), LagLimits::late)
                .set("lag.stuck", from.lag().stuck(), LagLimits::stuck)
                .set("lag.retention-used", from.lag().retentionUsed(), LagLimits::retentionUsed)
                .get();
    }

    /** Returns the streams that are stored before the application's migrations, so that those can call {@code emit}. */
    public static List<StreamSpec> migratedStreams(FanoutProperties from) {
        return from.streams().entrySet().stream()
                .map(stream -> stream(stream.getKey(), stream.getValue()))
                .filter(stream -> !stream.entityTypes().isEmpty())
                .toList();
    }

    /** Leaves out {@code including}, because a migration stores this declaration before the included streams may exist. */
    public static StreamSpec stream(String name, FanoutProperties.Stream from) {
        String key = "streams." + name;
        return new Target<>(convert(key, name, StreamSpec::named))
                .set(key + ".entities", from.entities(), (to, types) -> to.entities(types.toArray(String[]::new)))
                .set(key + ".partitions", from.partitions(), StreamSpec::partitions)
                .set(key + ".partitioner", from.partitioner(), StreamSpec::partitioner)
                .set(key + ".lane", from.lane(), StreamSpec::lane)
                .set(key + ".retention", from.retention(), StreamSpec::retention)
                .set(key + ".history", from.history(), (to, policy) -> to.history(HistoryPolicy.parse(policy)))
                .get();
    }

    private static Settings heartbeatInterval(Settings to, Duration interval) {
        if (interval.compareTo(to.leaseLength().dividedBy(3)) > 0) {
            throw new IllegalArgumentException("use at most a third of fanout.lease-length, which is "
                    + to.leaseLength().toMillis() + "ms, so that the lease survives a lost heartbeat");
        }
        return to.heartbeatInterval(interval);
    }

    private static int intBytes(DataSize size) {
        if (size.toBytes() <= 0 || size.toBytes() > Integer.MAX_VALUE) {
            throw new IllegalArgumentException("use more than zero and less than 2GB");
        }
        return (int) size.toBytes();
    }

    private static InvalidConfigurationPropertyValueException invalid(
            String key, Object value, @Nullable String reason) {
        return new InvalidConfigurationPropertyValueException("fanout." + key, value, reason);
    }

    /** Converts the value of the property {@code fanout.<key>}, and names that property if the value is rejected. */
    public static <V, R> R convert(String key, V value, Function<V, R> conversion) {
        try {
            return conversion.apply(value);
        } catch (IllegalArgumentException rejected) {
            throw invalid(key, value, rejected.getMessage());
        }
    }

    /** A builder, or an immutable value with withers. */
    public static final class Target<T> {

        private T target;

        public Target(T target) {
            this.target = target;
        }

        /** Does nothing for a null value. */
        public <V> Target<T> set(String key, @Nullable V value, BiFunction<T, V, T> setter) {
            if (value != null) {
                target = convert(key, value, present -> setter.apply(target, present));
            }
            return this;
        }

        public T get() {
            return target;
        }
    }
}
