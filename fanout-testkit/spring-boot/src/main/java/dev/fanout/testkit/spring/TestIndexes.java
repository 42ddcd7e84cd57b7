// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.spring;

import dev.fanout.Fanout;
import dev.fanout.FanoutException;
import dev.fanout.StartRefusedException;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.ownership.ManagedStore;
import dev.fanout.testkit.internal.SearchIndexes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.context.ApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;

/** Marks the search indexes that a test context creates, and keeps a test with a new database away from the application's. */
final class TestIndexes implements SmartInitializingSingleton {

    private static final Logger LOG = LoggerFactory.getLogger(TestIndexes.class);

    /** Belongs to the last context with an index that has started or run a test. */
    private static final AtomicReference<@Nullable TestIndexes> LAST_USED = new AtomicReference<>();

    private final ApplicationContext context;
    private final Set<Fanout<?>> engines = new HashSet<>();

    TestIndexes(ApplicationContext context) {
        this.context = context;
    }

    /** Returns the index names that use a random value, which would otherwise differ at each read. */
    static Map<String, Object> randomNames(ConfigurableEnvironment environment) {
        Map<String, Object> names = new HashMap<>();
        for (var source : environment.getPropertySources()) {
            if (source instanceof EnumerablePropertySource<?> properties) {
                for (String key : properties.getPropertyNames()) {
                    if (key.matches("fanout\\.(index-prefix|opensearch.*\\.index)")
                            && String.valueOf(source.getProperty(key)).contains("${random.")) {
                        names.put(key, environment.getRequiredProperty(key));
                    }
                }
            }
        }
        return names;
    }

    /** Runs before the engine starts. */
    @Override
    public void afterSingletonsInstantiated() {
        if (isAppendOnly() && !hasNewDatabase()) {
            return;
        }
        for (Fanout<?> fanout : context.getBeansOfType(Fanout.class).values()) {
            try {
                SearchIndexes.forEach(fanout, (child, store) -> begin(fanout, child, store));
            } catch (FanoutException notOpen) {
                // An application may start without its database. A reset marks the index later.
                if (hasNewDatabase()) {
                    throw notOpen;
                }
            }
        }
    }

    /** Rebuilds an index that another context has replaced while this one was cached. */
    void restore() {
        if (engines.isEmpty() || equals(LAST_USED.getAndSet(this))) {
            return;
        }
        for (Fanout<?> fanout : engines) {
            try {
                if (!SearchIndexes.rebuildStale(fanout).isEmpty()) {
                    FanoutTester.await(
                            "the rebuild has not ended",
                            FanoutTester.TIMEOUT,
                            () -> rebuilding(fanout),
                            pending -> pending);
                    SearchIndexes.refresh(fanout);
                }
            } catch (RuntimeException | AssertionError failure) {
                // A test that never searches must still run.
                LOG.warn("the tests' index may lack this context's documents until awaitCaughtUp rebuilds it", failure);
            }
        }
    }

    private static List<String> rebuilding(Fanout<?> fanout) {
        List<String> pending = new ArrayList<>(SearchIndexes.rebuildStale(fanout));
        SearchIndexes.forEach(
                fanout,
                (child, _) -> fanout.rebuilds()
                        .latest(child)
                        .filter(last -> !last.state().isOver())
                        .ifPresent(last -> pending.add(last.toString())));
        return pending;
    }

    private boolean hasNewDatabase() {
        return context.containsBean("fanoutTestDatabase");
    }

    private boolean isAppendOnly() {
        return context.getEnvironment().getProperty("fanout.append-only", Boolean.class, false);
    }

    private void begin(Fanout<?> fanout, String child, ManagedStore store) throws InterruptedException {
        if (hasNewDatabase()) {
            Optional<String> refusal = store.beginTest();
            if (refusal.isPresent() && !isAppendOnly()) {
                throw new StartRefusedException(refusal.get());
            }
        } else {
            store.beginTestIfUnused();
        }
        if (isAppendOnly()) {
            return;
        }
        engines.add(fanout);
        LAST_USED.set(this);
        if (hasDelivered(fanout, child)) {
            store.checkStaleInTest(); // or the child would create a missing index without the earlier documents
        } else {
            store.renewForTest(); // a later rebuild would remove the fixtures that a test has indexed itself
        }
    }

    private static boolean hasDelivered(Fanout<?> fanout, String child) {
        return fanout.rebuilds()
                        .latest(child)
                        .filter(last -> last.examined() > 0)
                        .isPresent()
                || EngineAccess.lag(fanout).children().stream()
                        .anyMatch(partition ->
                                partition.child().equals(child) && partition.applied() + partition.gated() > 0);
    }
}
