// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.log;

import dev.fanout.FanoutException;
import dev.fanout.internal.store.Platform;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the tenant notifications that a publication suppressed because the previous one was less than a second old.
 * They are sent together, one second after the first was suppressed, so that a scheduler learns of the last events of a
 * burst. Thread-safe.
 */
public final class TenantNotifyDebouncer {

    private static final Logger LOG = LoggerFactory.getLogger(TenantNotifyDebouncer.class);
    private static final Duration DELAY = Duration.ofSeconds(1);

    private final StoreContext storeContext;
    private final Platform platform;
    private final Set<String> pending = new HashSet<>();

    public TenantNotifyDebouncer(StoreContext storeContext, Platform platform) {
        this.storeContext = storeContext;
        this.platform = platform;
    }

    /** Schedules notifications. MUST be called after the publication commits, because receivers query immediately. */
    synchronized void add(Set<String> tenants) {
        boolean first = pending.isEmpty();
        if (pending.addAll(tenants) && first) {
            try {
                platform.schedule(DELAY, () -> platform.execute(this::flush));
            } catch (RejectedExecutionException closing) {
                LOG.debug("the store is closing and will send the pending tenant notifications", closing);
            }
        }
    }

    /** Returns whether any notification is pending. */
    public synchronized boolean hasPending() {
        return !pending.isEmpty();
    }

    /** Sends all pending notifications. Retries after one second on failure. */
    public void flush() {
        Set<String> tenants = drain();
        try {
            storeContext.call("sending tenant notifications", "log/notify-tenants", call -> {
                call.add(tenants.toArray(String[]::new));
                return call.execute();
            });
        } catch (FanoutException failure) {
            LOG.debug("tenants={} were not notified", tenants.size(), failure);
            add(tenants);
        }
    }

    private synchronized Set<String> drain() {
        Set<String> all = Set.copyOf(pending);
        pending.clear();
        return all;
    }
}
