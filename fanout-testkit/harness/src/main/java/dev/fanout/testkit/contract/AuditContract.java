// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.AuditedStore;
import dev.fanout.Audits;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.internal.store.AuditRecords;
import dev.fanout.internal.store.AuditRecords.Checkpoint;
import dev.fanout.internal.store.AuditRecords.Confirmed;
import dev.fanout.internal.store.AuditRecords.Counts;
import dev.fanout.internal.store.AuditRecords.Phase;
import dev.fanout.internal.store.AuditRecords.Progress;
import dev.fanout.internal.store.AuditRecords.Scope;
import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.Lease;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@code AuditRecords}. */
abstract class AuditContract<T> extends AttachmentFixture<T> {
    private static final String NAME = "search";
    private static final Duration MAX_AGE = Duration.ofDays(1);
    private static final Checkpoint CHECKPOINT = new Checkpoint(
            false,
            true,
            Audits.State.IDLE,
            new Progress(3, "00000000000000a1", Instant.EPOCH.plusSeconds(60), Phase.KEYS, "k", 7, 1, Counts.NONE, 2),
            new Audits.Pass(2, Instant.EPOCH, Instant.EPOCH.plusSeconds(30), 9, 0),
            Counts.NONE,
            5,
            MAX_AGE,
            "an error",
            null,
            null);

    private AuditRecords audits;

    @BeforeEach
    void setUp() {
        audits = store.audits();
    }

    @Test
    void entities_are_read_with_their_gates_and_events() throws Exception {
        publishThree();
        store.cursors().advance(checkpoint(take("child/search/0"), child(NAME), 2, Cursors.Counts.NONE));
        appended(AppendBuilder.to("2").event(route(audit())));
        Scope scope = new Scope(assets(0).stream(), child(NAME).no(), List.of());
        EntityRef entity = AppendBuilder.asset("1");

        assertThat(audits.entities(scope, 0, 1)).singleElement().satisfies(state -> {
            assertThat(state.gate()).isEqualTo(2);
            assertThat(state.routed()).isTrue();
            assertThat(Optional.ofNullable(state.newest()).map(Event::version)).contains(3L);
        });
        assertThat(audits.entities(scope, entityNo(), 10))
                .singleElement()
                .matches(state -> !state.routed() && state.newest() == null);
        assertThat(audits.entities(scope, List.of(entity, AppendBuilder.asset("unknown")), false))
                .singleElement()
                .matches(state -> state.version() == 3 && state.newest() == null);
        assertThat(audits.events(Map.of(entity, 2L, AppendBuilder.asset("2"), 9L)))
                .extracting(Event::id)
                .containsExactly(read(assets(0)).get(1).event().id());
    }

    @Test
    void a_repair_runs_only_while_its_entity_has_no_newer_event() throws Exception {
        publishThree();
        AuditRecords.EntityState entity = audits.entities(
                        new Scope(assets(0).stream(), child(NAME).no(), List.of()), 0, 1)
                .get(0);
        assertThat(audits.whileUnchanged(entity, MAX_AGE, () -> true)).isTrue();

        appended(AppendBuilder.to("1").event(route(audit())));
        assertThat(audits.whileUnchanged(entity, MAX_AGE, () -> true)).isFalse();
    }

    @Test
    void only_the_owner_stores_a_checkpoint_and_its_findings() {
        Lease lease = take("audit/" + NAME);
        audits.create(NAME, false, MAX_AGE);
        audits.save(lease, NAME, CHECKPOINT, List.of(missing("a"), missing("b")), List.of());
        audits.save(lease, NAME, CHECKPOINT, List.of(missing("c")), List.of("a"));
        takeOver(lease);
        assertThatThrownBy(() -> audits.save(lease, NAME, CHECKPOINT, List.of(), List.of("b")))
                .isInstanceOf(FencedException.class);
        audits.create(NAME, true, MAX_AGE);

        assertThat(audits.control(NAME).orElseThrow().checkpoint()).isEqualTo(CHECKPOINT);
        assertThat(audits.storedAmong(NAME, List.of("a", "b"))).containsExactly("b");
        assertThat(audits.findings(NAME, 10)).extracting(Audits.Finding::key).containsExactly("b", "c");
        assertThat(audits.summaries()).extracting(Audits.Summary::missing).containsExactly(2L);
        List<AuditedStore.Key> keys = audits.findingKeys(NAME, null, 10);
        assertThat(audits.findingKeys(NAME, keys.get(0).id(), 10)).containsExactly(keys.get(1));

        assertThat(audits.remove(NAME)).isTrue();
        assertThat(audits.remove(NAME)).isFalse();
        assertThat(audits.control(NAME)).isEmpty();
        assertThat(audits.findings(NAME, 10)).isEmpty();
    }

    @Test
    void a_request_keeps_the_unused_cap_of_an_unfulfilled_one() {
        assertThat(audits.request(NAME, 0)).isZero();
        audits.create(NAME, false, MAX_AGE);

        assertThat(audits.request(NAME, 50)).isOne();
        assertThat(audits.request(NAME, 0)).isEqualTo(2);
        assertThat(audits.control(NAME).orElseThrow().requestedCap()).isEqualTo(50);

        assertThat(audits.request(NAME, 0)).isEqualTo(CHECKPOINT.progress().pass());
        audits.save(take("audit/" + NAME), NAME, CHECKPOINT, List.of(), List.of());
        audits.request(NAME, 0);
        audits.request(NAME, 0);
        assertThat(audits.control(NAME).orElseThrow().requestedCap())
                .isEqualTo(50 - CHECKPOINT.progress().repaired());
    }

    private static Confirmed missing(String key) {
        return new Confirmed(new AuditedStore.Key(key, null), Audits.Kind.MISSING, List.of(), 0);
    }
}
