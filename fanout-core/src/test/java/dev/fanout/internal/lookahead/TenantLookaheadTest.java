// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.lookahead;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Payload;
import dev.fanout.Settings;
import dev.fanout.internal.cursor.ListedStore;
import dev.fanout.internal.cursor.ListedStore.ListedLog;
import dev.fanout.internal.delivery.Disposition;
import dev.fanout.internal.json.Jackson3Codec;
import dev.fanout.internal.log.CursorStoreAccess;
import dev.fanout.internal.log.LogCache;
import dev.fanout.internal.log.MemoryBudget;
import dev.fanout.internal.log.PartitionReader;
import dev.fanout.internal.log.RecordSourceKind;
import dev.fanout.internal.runtime.TestPlatform;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.StreamPartition;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class TenantLookaheadTest {

    private static final StreamPartition AT = new StreamPartition(1, 0);
    private static final Attachment SEARCH = new Attachment(1, "search", "PLAIN", 1, "e", false, Duration.ZERO);
    private static final Payload NOTHING = Payload.of("{}", new Jackson3Codec());

    private final TestPlatform platform = new TestPlatform();
    private final Settings settings = Settings.defaults().slabRecords(64);
    private final ListedStore store = new ListedStore(platform);
    private final ListedLog log = store.log;
    private final LogCache logCache = new LogCache(settings);
    private final TenantLookahead tenantLookahead = new TenantLookahead(
            new PartitionReader(
                    AT,
                    SEARCH,
                    new CursorStoreAccess<>(log, store.cursors(), store.parked(), null, null, RecordSourceKind.LOG),
                    logCache),
            settings,
            new MemoryBudget(settings),
            platform);

    private void add(String tenants) {
        add(tenants, 2);
    }

    private void add(String tenants, int size) {
        for (int i = 0; i < tenants.length(); i++) {
            char tenant = tenants.charAt(i);
            int position = log.records.size();
            Event event = new Event(
                    new UUID(0, position),
                    new EntityRef(String.valueOf(tenant), "asset", "1"),
                    position + 1,
                    "made",
                    NOTHING,
                    Map.of(),
                    Instant.EPOCH,
                    false);
            log.records.add(new LogRecord(position, Instant.EPOCH, tenant, size, event));
        }
        logCache.onLogAdvanced(AT, log.records.size());
    }

    private List<Long> behind(long cursor, long end, Map<Long, Disposition> settled) {
        return tenantLookahead.beyondBatch(cursor, end, settled).stream()
                .map(LogRecord::position)
                .toList();
    }

    @Test
    void a_few_large_events_are_as_much_as_many_small_ones_and_are_not_collected() {
        add("n".repeat(20), settings.slabBytes() / 4);
        add("q");
        for (int look = 0; look < 5; look++) {
            assertThat(behind(0, 2, Map.of())).isSubsetOf(20L);
        }
        assertThat(behind(0, 2, Map.of())).containsExactly(20L);
    }

    /** A slab that grew and shrank took an event out of sight, and the next of its entity came before it. */
    @Test
    void what_was_in_the_slab_once_waits_again_when_the_slab_is_smaller() {
        add("nnqqqqqq");
        assertThat(behind(0, 2, Map.of())).containsExactly(2L, 3L, 4L, 5L, 6L, 7L);
        assertThat(behind(1, 6, Map.of())).containsExactly(6L, 7L);
        assertThat(behind(2, 4, Map.of(5L, Disposition.APPLIED))).containsExactly(4L, 6L, 7L);
    }

    @Test
    void whoever_has_much_is_passed_and_stays_behind_until_the_cursor_has_caught_up() {
        add("n".repeat(200) + "qnq");
        for (int look = 0; look < 5; look++) {
            behind(0, 4, Map.of());
        }
        assertThat(behind(0, 4, Map.of())).containsExactly(200L, 202L);
        assertThat(tenantLookahead.noisyTenants()).containsExactly("n");

        add("nq");
        assertThat(behind(0, 4, Map.of(200L, Disposition.APPLIED))).containsExactly(202L, 204L);
        assertThat(behind(203, 205, Map.of())).isEmpty();
        assertThat(tenantLookahead.noisyTenants()).isEmpty();
    }
}
