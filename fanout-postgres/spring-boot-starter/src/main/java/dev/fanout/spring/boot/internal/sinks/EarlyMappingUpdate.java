// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.sinks;

import dev.fanout.FanoutException;
import dev.fanout.internal.call.FanoutThread;
import dev.fanout.internal.ownership.ManagedStore;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.spring.boot.internal.DataSourceSelection;
import dev.fanout.spring.boot.internal.FanoutProperties;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.InstantiationAwareBeanPostProcessor;
import org.springframework.util.ClassUtils;

/**
 * Adds the new fields of each search mapping before the application's migrations run. Once a migration has changed a view, the
 * old nodes of a rolling deploy write its new field, and the server would guess the type.
 */
public final class EarlyMappingUpdate implements InstantiationAwareBeanPostProcessor, SmartInitializingSingleton {

    /** The class of the search sink, whose module is optional. */
    public static final String SINK = "dev.fanout.opensearch.OpenSearchSink";

    private static final Set<String> MIGRATORS = Set.of(
            "org.flywaydb.core.Flyway",
            "liquibase.integration.spring.SpringLiquibase",
            "org.springframework.boot.sql.init.AbstractScriptDatabaseInitializer");

    private final Supplier<ConfigurableListableBeanFactory> factory;
    private final Supplier<List<ConfiguredSink>> configured;
    private final AtomicBoolean migrating = new AtomicBoolean();
    private final Set<ManagedStore> updated = ConcurrentHashMap.newKeySet();

    /**
     * Creates no bean.
     *
     * @param factory supplies the application's beans
     * @param configured supplies the sinks of the properties
     */
    public EarlyMappingUpdate(
            Supplier<ConfigurableListableBeanFactory> factory, Supplier<List<ConfiguredSink>> configured) {
        this.factory = factory;
        this.configured = configured;
    }

    /** The migrator has no early reference yet, so a sink that depends on it fails instead of seeing the old tables. */
    @Override
    public @Nullable Object postProcessBeforeInstantiation(Class<?> type, String name) {
        for (Class<?> each = type; each != null; each = each.getSuperclass()) {
            if (MIGRATORS.contains(each.getName()) && !migrating.getAndSet(true)) {
                update();
            }
        }
        return null;
    }

    /** Covers the remaining sinks before this node appends a payload with a new field. */
    @Override
    public void afterSingletonsInstantiated() {
        update();
    }

    private void update() {
        ConfigurableListableBeanFactory beans = factory.get();
        // A test has yet to check whose index it is.
        if (beans.containsBean("fanoutTester")
                || beans.getBean(FanoutProperties.class).appendOnly()) {
            return;
        }
        Class<?> type = ClassUtils.resolveClassName(SINK, beans.getBeanClassLoader());
        List<CompletableFuture<?>> running = new ArrayList<>();
        configured.get().stream().filter(sink -> sink.type() == type).forEach(sink -> start(sink::instance, running));
        for (String name : beans.getBeanNamesForType(type, false, false)) {
            start(() -> beans.getBean(name), running);
        }
        // The limit prevents a deadlock if the application's client asks for a bean that this thread is creating.
        running.forEach(
                update -> update.completeOnTimeout(null, 1, TimeUnit.MINUTES).join());
    }

    /** Gives each sink a thread, so that the waits for an unresponsive server do not add up. */
    private void start(Supplier<Object> sink, List<CompletableFuture<?>> running) {
        try {
            ManagedStore store = ManagedStore.of(sink.get()).orElse(null);
            if (store != null && !updated.contains(store)) {
                PostgresStore.Builder database = PostgresStore.builder(DataSourceSelection.select(factory.get()))
                        .schema(factory.get().getBean(FanoutProperties.class).schema());
                updated.add(store);
                running.add(CompletableFuture.runAsync(
                        () -> addFields(store, database), task -> new FanoutThread(task, "fanout-mapping").start()));
            }
        } catch (BeansException | FanoutException notYet) {
            // The sink needs the database, or has a fault that its ordinary creation reports.
        }
    }

    private static void addFields(ManagedStore store, PostgresStore.Builder database) {
        try {
            store.addFields(() -> {
                try (Storage<?> unopened = Storage.of(database.build())) {
                    return unopened.emptiedSchemas().orElseThrow().identity();
                }
            });
        } catch (BeansException | FanoutException notYet) {
            // The sink's child adds the fields, or reports the fault. A database without fanout's schema owns no index.
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
