// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.store.Layout;
import java.util.HashSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Logs, once per change, the children on which this process and the store disagree: declared here but detached, or
 * attached but not declared here. Changes neither. Not thread-safe.
 */
public final class DeclarationDriftMonitor {

    private static final SanitizingLogger LOG = SanitizingLogger.of(DeclarationDriftMonitor.class);

    private final Set<String> detached = new HashSet<>();
    private Set<String> unknown = Set.of();

    /** A child that was declared since the last comparison may have been attached after the layout was read. */
    private Set<String> knownBefore;

    public DeclarationDriftMonitor(Set<String> known) {
        this.knownBefore = known;
    }

    public void compare(Layout layout, Set<String> known) {
        Set<String> attached = layout.attachments().stream()
                .map(Layout.Attachment::declared)
                .collect(Collectors.toCollection(TreeSet::new));
        detached.removeAll(attached);
        for (String child : new TreeSet<>(known)) {
            if (knownBefore.contains(child) && !attached.contains(child) && detached.add(child)) {
                warnNotAttached(child, layout);
            }
        }
        knownBefore = known;
        attached.removeAll(known);
        if (!attached.equals(unknown) && !attached.isEmpty()) {
            LOG.info(
                    "children={} are attached, and unknown to this process: they are left to other processes",
                    attached);
        }
        unknown = attached;
    }

    private static void warnNotAttached(String child, Layout layout) {
        layout.renamedFrom(child)
                .map(Layout.Attachment::child)
                .ifPresentOrElse(
                        current -> LOG.warn(
                                "child={} was renamed to {}, and is left to processes that declare that name; after a"
                                        + " rollback, call children().rename(\"{}\", \"{}\")",
                                child,
                                current,
                                current,
                                child),
                        () -> LOG.warn(
                                "child={} is declared here, and detached: it stays detached until children().attach(..) is called",
                                child));
    }
}
