// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.testing;

import dev.fanout.Fanout;
import dev.fanout.spring.boot.internal.FanoutLifecycle;
import dev.fanout.spring.boot.internal.FanoutProperties;
import dev.fanout.spring.boot.internal.handlers.lifecycle.HandlerShutdown;
import dev.fanout.spring.boot.internal.handlers.lifecycle.QueueConsumers;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;

/**
 * Pauses and resumes fanout's beans in the test contexts that share a database. Contexts on other databases keep running: they take
 * no events, and stopping one whose container is gone would wait for a timeout.
 */
public final class CachedContexts {

    private static final String IDENTIFY =
            "select extract(epoch from pg_postmaster_start_time()) || '/' || current_database()";

    private static final Map<ConfigurableApplicationContext, String> DATABASES = new HashMap<>();
    private static final Map<ConfigurableApplicationContext, List<SmartLifecycle>> PAUSED = new HashMap<>();

    private CachedContexts() {}

    /** Records the database of a context that delivers events. */
    static synchronized void register(ConfigurableApplicationContext context) {
        FanoutProperties properties =
                context.getBeanProvider(FanoutProperties.class).getIfUnique();
        Fanout<?> fanout = context.getBeanProvider(Fanout.class).getIfUnique();
        if (fanout == null || properties == null || properties.appendOnly()) {
            return;
        }
        try {
            // Fails at once if the engine has not reached its database, whereas the pool would wait.
            fanout.inspect().topology();
            String database = fanout.inTransaction(tx -> {
                try (Statement query = ((Connection) tx).createStatement();
                        ResultSet row = query.executeQuery(IDENTIFY)) {
                    row.next();
                    return row.getString(1);
                }
            });
            DATABASES.put(context, database + "/" + properties.schema());
        } catch (Exception unknown) {
            LoggerFactory.getLogger(CachedContexts.class)
                    .debug("the database is unknown, so the context is never paused", unknown);
        }
    }

    /**
     * Pauses the contexts that compete with one, except for those in use, and resumes that one.
     *
     * @param outer the contexts of a nested class's outer classes, whose beans the test can reach through their fields. Their
     *     subscribers and meters keep running, because they take no events from another context
     */
    static synchronized void activate(
            ApplicationContext context, List<ApplicationContext> inUse, List<ApplicationContext> outer) {
        List<ConfigurableApplicationContext> idle = new ArrayList<>(onSameDatabase(context));
        Stream.concat(Stream.of(context), inUse.stream()).forEach(each -> idle.removeAll(withParents(each)));
        for (ConfigurableApplicationContext each : idle) {
            boolean reachable = outer.stream().anyMatch(one -> withParents(one).contains(each));
            PAUSED.computeIfAbsent(each, _ -> new ArrayList<>())
                    .addAll(stop(each, bean -> !reachable || competes(bean)));
        }
        withParents(context).forEach(CachedContexts::resume);
    }

    static synchronized void resumeAll() {
        List.copyOf(PAUSED.keySet()).forEach(CachedContexts::resume);
    }

    /**
     * Runs work while no test context delivers from a context's database.
     *
     * @param context a test's context
     * @param work receives the engines on that database
     */
    public static synchronized void whileStopped(ApplicationContext context, Consumer<Set<Fanout<?>>> work) {
        List<SmartLifecycle> stopped = new ArrayList<>();
        Set<Fanout<?>> engines = new LinkedHashSet<>();
        try {
            Stream.concat(withParents(context).stream(), onSameDatabase(context).stream())
                    .forEach(each -> {
                        stopped.addAll(stop(each, bean -> true));
                        each.getBeanProvider(Fanout.class).ifUnique(engines::add);
                    });
            work.accept(engines);
        } finally {
            start(stopped);
        }
    }

    private static List<ConfigurableApplicationContext> onSameDatabase(ApplicationContext context) {
        DATABASES.keySet().removeIf(each -> !each.isActive());
        PAUSED.keySet().retainAll(DATABASES.keySet());
        String database = DATABASES.get(context);
        return DATABASES.keySet().stream()
                .filter(each -> Objects.equals(DATABASES.get(each), database))
                .toList();
    }

    private static List<ConfigurableApplicationContext> withParents(ApplicationContext context) {
        return Stream.iterate(context, ConfigurableApplicationContext.class::isInstance, ApplicationContext::getParent)
                .map(ConfigurableApplicationContext.class::cast)
                .toList();
    }

    /** Spring may have paused the whole context since, and then starts its beans itself. */
    private static void resume(ConfigurableApplicationContext context) {
        List<SmartLifecycle> stopped = PAUSED.remove(context);
        if (stopped != null && context.isActive() && context.isRunning()) {
            start(stopped);
        }
    }

    private static boolean competes(SmartLifecycle bean) {
        return bean instanceof FanoutLifecycle || bean instanceof QueueConsumers || bean instanceof HandlerShutdown;
    }

    private static List<SmartLifecycle> stop(ApplicationContext context, Predicate<SmartLifecycle> which) {
        List<SmartLifecycle> running = context.getBeansOfType(SmartLifecycle.class, false, false).values().stream()
                .filter(bean -> bean.getClass().getName().startsWith(FanoutLifecycle.class.getPackageName()))
                .filter(which.and(SmartLifecycle::isRunning))
                .sorted(Comparator.comparingInt(SmartLifecycle::getPhase).reversed())
                .toList();
        running.forEach(SmartLifecycle::stop);
        return running;
    }

    private static void start(List<SmartLifecycle> beans) {
        beans.stream()
                .sorted(Comparator.comparingInt(SmartLifecycle::getPhase))
                .filter(bean -> !bean.isRunning())
                .forEach(SmartLifecycle::start);
    }
}
