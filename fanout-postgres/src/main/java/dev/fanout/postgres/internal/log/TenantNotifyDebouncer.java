// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.log;

import dev.fanout.FanoutException;
import dev.fanout.postgres.internal.jdbc.Parameters;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.spi.Platform;
import java.sql.PreparedStatement;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tenants whose events were published without a notification, since the last one was less than a second old. They are notified
 * together, a second after the first of them, so that a scheduler hears of the end of a burst. Safe for use by many threads.
 */
public final class TenantNotifyDebouncer {

    private static final Logger LOG = LoggerFactory.getLogger(TenantNotifyDebouncer.class);
    private static final Duration LATER = Duration.ofSeconds(1);

    private final StoreContext storeContext;
    private final Platform platform;
    private final Set<String> untold = new HashSet<>();

    /**
     * Makes an empty list.
     *
     * @param storeContext the shared parts of the store
     * @param platform the timer
     */
    public TenantNotifyDebouncer(StoreContext storeContext, Platform platform) {
        this.storeContext = storeContext;
        this.platform = platform;
    }

    /** MUST follow the commit of the publication: whoever is notified looks at once. */
    synchronized void add(Set<String> tenants) {
        boolean first = untold.isEmpty();
        if (untold.addAll(tenants) && first) {
            try {
                platform.schedule(LATER, () -> platform.execute(this::tell));
            } catch (RejectedExecutionException closing) {
                LOG.debug("tenants are left to the closing of the store", closing);
            }
        }
    }

    /** {@return whether any notification is owed} */
    public synchronized boolean any() {
        return !untold.isEmpty();
    }

    /** Notifies of all of them now; a second later if that fails. */
    public void tell() {
        Set<String> tenants = take();
        try {
            storeContext.sessions().autocommit("notifying of tenants", connection -> {
                try (PreparedStatement statement =
                        connection.prepareStatement(storeContext.statements().get("log/notify-tenants"))) {
                    Parameters.of(statement).add(tenants.toArray(String[]::new));
                    return statement.execute();
                }
            });
        } catch (FanoutException failure) {
            LOG.debug("tenants={} were not notified", tenants.size(), failure);
            add(tenants);
        }
    }

    private synchronized Set<String> take() {
        Set<String> all = Set.copyOf(untold);
        untold.clear();
        return all;
    }
}
