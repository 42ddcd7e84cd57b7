// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import dev.fanout.internal.store.EventRequests;
import dev.fanout.internal.store.EventRequests.Request;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Leases.Asked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@link EventRequests}, on an open request. */
abstract class EventDiscardContract<T> extends StoreFixture<T> {

    private static final EntityRef ENTITY = AppendBuilder.asset("a");

    private EventRequests discards;
    private Attachment child;
    private Lease lease;
    private Request open;

    @BeforeEach
    void request() throws Exception {
        discards = store.eventRequests();
        child = child("table");
        lease = take("child/table/1");
        appended(AppendBuilder.to(ENTITY).event(route(assets(1))));
        discards.request(child, 1, ENTITY, 1);
        open = discards.requests(child).get(0);
    }

    @Test
    void a_request_is_stored_once_and_only_for_a_known_entity_and_its_epoch() {
        discards.request(child, 1, ENTITY, 1);
        discards.request(child, 1, EntityRef.of("asset", "unknown"), 1);

        assertThat(discards.requests(child)).containsExactly(new Request(open.entityNo(), ENTITY, 1, 1, false));
        assertThat(discards.requests(ofAnotherEpoch(child))).isEmpty();
        assertThat(store.leases().survey().asked()).containsExactly(new Asked(child.no(), 1));
    }

    @Test
    void an_accepted_request_stays() {
        assertThat(discards.accept(lease, child, open)).isTrue();
        assertThat(discards.remove(child, open)).isFalse();
        discards.request(child, 1, ENTITY, 1);

        assertThat(discards.requests(child)).singleElement().matches(Request::accepted);
        assertThat(store.leases().survey().asked()).isEmpty();
    }

    @Test
    void a_removed_request_cannot_be_accepted() {
        assertThat(discards.remove(child, open)).isTrue();

        assertThat(discards.accept(lease, child, open)).isFalse();
        assertThat(discards.requests(child)).isEmpty();
    }

    @Test
    void a_former_owner_accepts_nothing() {
        takeOver(lease);

        assertThat(discards.accept(lease, child, open)).isFalse();
        assertThat(discards.requests(child)).containsExactly(open);
    }
}
