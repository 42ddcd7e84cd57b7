// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import dev.fanout.internal.bridge.HandlerDeclarations.Handler;
import dev.fanout.internal.store.AttachmentKeys.Notes;
import dev.fanout.internal.topology.DeclaredFilter;
import dev.fanout.internal.topology.Filters;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Tells a handler's releases from those of another service, by the notes of its filter history. Two releases are related if they
 * share the filter, the classes or the application name, directly or through other releases. Immutable.
 */
final class HandlerLineage {

    private final List<List<String>> releases;
    private final Set<String> known = new HashSet<>();
    private final Set<String> related = new HashSet<>();

    HandlerLineage(DeclaredFilter own, Set<String> notes) {
        releases = releases(notes);
        releases.forEach(known::addAll);
        related.add(own.fingerprint());
        for (boolean grew = true; grew; ) {
            grew = false;
            for (List<String> release : releases) {
                grew |= !Collections.disjoint(related, release) && related.addAll(release);
            }
        }
    }

    private static List<List<String>> releases(Set<String> notes) {
        return notes.stream()
                .filter(note -> note.startsWith(Notes.ORIGIN))
                .map(note -> List.of(note.substring(Notes.ORIGIN.length()).split(" ", 3)))
                .toList();
    }

    /** Returns the named applications that have run a handler or a schedule. */
    static List<String> applications(Handler handler, Set<String> notes) {
        return releases(notes).stream()
                .filter(release -> !handler.isSchedule() || release.get(0).equals(handler.name()))
                .map(release -> release.get(2))
                .toList();
    }

    /** The note is a stored format. All schedules share one queue, so each has its name in place of the filter. */
    static String note(Handler handler, DeclaredFilter filter, String application) {
        return Notes.ORIGIN + (handler.isSchedule() ? handler.name() : filter.fingerprint()) + " "
                + Filters.fingerprint(handler.code()) + " " + application;
    }

    /** Returns the name of an application that has declared a filter of known origin. */
    String application(DeclaredFilter filter) {
        return releases.stream()
                .filter(release -> release.get(0).equals(filter.fingerprint()))
                .map(release -> release.get(2))
                .min(String::compareTo)
                .orElseThrow();
    }

    boolean includes(DeclaredFilter filter) {
        return related.contains(filter.fingerprint());
    }

    /** Returns false if the origin of either filter is unknown. */
    boolean excludes(DeclaredFilter filter) {
        return known.containsAll(related) && known.contains(filter.fingerprint()) && !includes(filter);
    }
}
