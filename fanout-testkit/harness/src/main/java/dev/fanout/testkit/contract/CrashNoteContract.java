// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Leases.Crashes;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@link Leases}, on a lease with an open note. */
abstract class CrashNoteContract<T> extends StoreFixture<T> {

    private Leases notes;
    private Lease lease;

    @BeforeEach
    void openNote() {
        notes = store.leases();
        lease = take("child/table/0");
        notes.openNote(lease, "a");
    }

    @Test
    void a_takeover_and_a_removal_each_count_once() {
        Lease next = takeOver(lease);
        notes.openNote(next, "a");
        store.leases().remove(next.node());
        Lease last = takeOver(next);
        assertThat(notes.crashes(last)).isEqualTo(new Crashes(2, List.of("a", "a")));

        notes.resetDeaths(last);
        notes.openNote(last, "a");
        notes.closeNote(last, "a", 1);
        assertThat(notes.crashes(takeOver(last))).isEqualTo(new Crashes(1, List.of("a")));
    }

    @Test
    void an_owner_that_retakes_or_releases_its_lease_has_not_died() {
        Lease again = store.leases()
                .take(lease.resource(), lease.token(), lease.node())
                .orElseThrow();
        store.leases().release(again);
        assertThat(notes.crashes(takeOver(again))).isEqualTo(Crashes.NONE);
    }

    @Test
    void a_former_owner_can_only_correct_the_crashes() {
        Lease next = takeOver(lease);
        notes.openNote(next, "a");
        notes.closeNote(lease, "a", 0);
        notes.resetDeaths(lease);
        assertThatThrownBy(() -> notes.openNote(lease, "b")).isInstanceOf(FencedException.class);
        assertThat(notes.crashes(next)).isEqualTo(new Crashes(1, List.of()));
        assertThat(notes.crashes(takeOver(next))).isEqualTo(new Crashes(2, List.of("a")));
    }
}
