// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import dev.fanout.ChildSpec;
import dev.fanout.FanoutException;
import dev.fanout.Settings;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.Attachments.StoredDelay;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Leases.Node;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.topology.Announcements;
import dev.fanout.internal.topology.ChildRegistry;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Keeps a child's stored delay at the longest that a live node declares, so that no rollout or rollback delivers early.
 * Thread-safe.
 *
 * <p>A node stores a longer delay at once. It only advertises a shorter one, which is stored when all live nodes of the
 * child advertise one. A delay that an operator has set overrides the declaration that it replaced, and no other.
 */
public final class DelayRollout {

    private static final SanitizingLogger LOG = SanitizingLogger.of(DelayRollout.class);

    private final Storage<?> store;
    private final Attachments delays;
    private final ChildRegistry<?> children;
    private final NodeCapabilities capabilities;
    private final long grace;

    /** The values of the last comparison, which saves a query per survey. */
    private final Map<String, Compared> compared = new HashMap<>();

    /** The declared delays that this node advertises. */
    private final Map<String, Duration> proposed = new HashMap<>();

    /** When another node last needed the stored delay. It gets a lease length to join, or to restart. */
    private final Map<String, Long> neededAt = new HashMap<>();

    private record Compared(Duration declared, Duration stored) {}

    public DelayRollout(Storage<?> store, ChildRegistry<?> children, NodeCapabilities capabilities, Settings settings) {
        this.store = store;
        this.delays = store.attachments();
        this.children = children;
        this.capabilities = capabilities;
        this.grace = settings.leaseLength().toNanos();
    }

    /** Stores a longer delay before the process appends or delivers. A role that may only append leaves that to the nodes. */
    public synchronized void declare(ChildSpec<?> child, Layout layout) {
        Duration stored =
                layout.attachment(child.name()).map(Layout.Attachment::delay).orElse(null);
        if (stored == null) {
            return;
        }
        if (!declared(child).equals(stored)) {
            try {
                compare(child);
            } catch (StoreUnavailableException failure) {
                throw failure;
            } catch (FanoutException denied) {
                LOG.info(
                        "child={} gets its declared delay when a node starts cause={}",
                        child.name(),
                        denied.toString());
            }
        }
    }

    /** Follows changes of the stored delays, and stores shorter ones. Returns whether this node's capabilities changed. */
    public synchronized boolean onSurvey(Layout layout, List<Node> alive, boolean stopping) {
        if (stopping) {
            return false;
        }
        Map<String, Duration> before = Map.copyOf(proposed);
        for (ChildSpec<?> child : children.all()) {
            layout.attachment(child.name()).ifPresent(attachment -> review(child, attachment.delay(), alive));
        }
        return !before.equals(proposed);
    }

    private void review(ChildSpec<?> child, Duration stored, List<Node> alive) {
        Compared last = compared.get(child.name());
        if (!new Compared(declared(child), stored).equals(last)) {
            if (last != null) {
                neededAt.put(child.name(), store.platform().nanoTime());
            }
            compare(child);
        } else if (proposed.containsKey(child.name())) {
            shorten(child.name(), stored, alive);
        }
    }

    private void compare(ChildSpec<?> child) {
        String name = child.name();
        Duration declared = declared(child);
        StoredDelay stored = delays.storedDelay(name).orElse(null);
        proposed.remove(name);
        // If the store fails below, the next survey MUST compare again, even if the previous delay is back.
        compared.remove(name);
        if (stored != null) {
            Duration current = stored.delay();
            if (declared.equals(stored.replaced())) {
                LOG.warn(
                        "child={} declares delay={}, but an operator has set {}; update the declaration",
                        name,
                        declared,
                        current);
            } else if (declared.compareTo(current) > 0) {
                if (!adopt(name, current, declared)) {
                    compare(child);
                    return;
                }
                current = declared;
            } else if (!declared.equals(current) || stored.replaced() != null) {
                LOG.info("child={} gets delay={} once no live node declares a longer one", name, declared);
                proposed.put(name, declared);
            }
            compared.put(name, new Compared(declared, current));
        }
        capabilities.proposedDelays(proposed);
    }

    private void shorten(String child, Duration stored, List<Node> alive) {
        List<Optional<Duration>> proposals = alive.stream()
                .filter(node -> Announcements.canRun(node, child))
                .map(node -> Announcements.proposedDelay(node, child))
                .toList();
        long now = store.platform().nanoTime();
        Long needed = neededAt.get(child);
        if (proposals.contains(Optional.<Duration>empty())) {
            neededAt.put(child, now);
        } else if (needed == null || now - needed >= grace) {
            proposals.stream()
                    .flatMap(Optional::stream)
                    .max(Comparator.naturalOrder())
                    .ifPresent(longest -> {
                        // Another node may have stored it first, without a visible change if only an override has
                        // ended.
                        if (!delays.storedDelay(child).equals(Optional.of(new StoredDelay(longest, null)))) {
                            adopt(child, stored, longest);
                        }
                        compared.remove(child);
                    });
        }
    }

    private boolean adopt(String child, Duration stored, Duration declared) {
        boolean adopted = delays.adoptDelay(child, stored, declared);
        if (adopted) {
            LOG.info("child={} has the declared delay={} previous={}", child, declared, stored);
        }
        return adopted;
    }

    /** Rounds up to microseconds, as the PostgreSQL store does. */
    private static Duration declared(ChildSpec<?> child) {
        return child.delay().plusNanos(999).truncatedTo(ChronoUnit.MICROS);
    }
}
