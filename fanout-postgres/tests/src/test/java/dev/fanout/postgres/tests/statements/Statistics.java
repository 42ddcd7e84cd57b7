// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.statements;

import dev.fanout.postgres.tests.kit.Shop;
import dev.fanout.testkit.TestDatabase;

/** The states in which the planner can find the store's tables. */
enum Statistics {
    EMPTY,
    EMPTY_AND_ANALYZED,
    FILLED_AND_NEVER_ANALYZED,
    FILLED_AFTER_ANALYZE,
    FILLED_AND_ANALYZED;

    /** The number of log records in a filled database. All are 30 days old and in partition 0 of stream 1. */
    static final int RECORDS = 40_000;

    private static final String STOP_AUTOVACUUM = """
            do $$
            declare
                t regclass;
            begin
                for t in select oid from pg_class where relnamespace = 'fanout'::regnamespace and relkind = 'r' loop
                    execute format('alter table %s set (autovacuum_enabled = off)', t);
                end loop;
            end
            $$
            """;

    private static final String FILL = """
            insert into fanout.entity (version, deleted, tenant, type, id)
            select 4, false, 't' || n % 10, 'asset', n from generate_series(1, 10000) n;

            insert into fanout.event (entity_no, version, occurred_at, id, size, deleted, type, streams, payload)
            select 1 + n % 10000, 1 + n / 10000, now() - interval '30 days', gen_random_uuid(), 2, false, 'asset.renamed', '{1}', '{}'
              from generate_series(0, 39999) n;

            insert into fanout.log (stream, partition, position, event_seq, committed_at, tenant_seq)
            select 1, 0, n, n + 1, now() - interval '30 days', n + 1 from generate_series(0, 39999) n;

            insert into fanout.tenant_log (stream, entity_no, version, tenant_seq, told_at, tenant)
            select 1, v.entity_no, v.version, v.seq, now(), 't' || v.entity_no % 10 from fanout.event v;

            insert into fanout.outbox (id, event_seq, lane, stream, partition)
            select n, n, 0, 1, 0 from generate_series(1, 20000) n;

            insert into fanout.attachment (child, stream, epoch, kind, declared, delay)
            select 'child' || n, 1, 'e', 'PROJECTION', '{}', n % 2 * interval '1 hour' from generate_series(1, 60) n;

            insert into fanout.cursor (attachment, partition, step, position, anchor, applied, gated, skipped, filtered, parked, discarded, lost)
            select a.no, p, 0, at, 0, at, 0, 0, 0, 0, 0, 0
              from fanout.attachment a cross join generate_series(0, 3) p cross join lateral (select case p when 0 then 39990 else 0 end as at) c;

            insert into fanout.gate (attachment, entity_no, version) select 1, n, 3 from generate_series(1, 10000) n;

            insert into fanout.parked_entity (attachment, entity_no, partition, attempts, asks, version, cause)
            select 1, n, 0, 1, 0, 4, 'failed' from generate_series(1, 10000) n;

            insert into fanout.parked_event (attachment, partition, entity_no, version, position, committed_at)
            select 1, 0, n, 4, 29999 + n, now() from generate_series(1, 10000) n;

            insert into fanout.queue (name) values ('reviews');

            insert into fanout.queue_instance (change, queue, in_flight, depth_limit, late, policy, tenant, id, filter)
            select n, 1, 10, 2147483647, false, 'FIFO', 't' || n % 10, n, '{}' from generate_series(1, 2000) n;

            insert into fanout.queue_item (instance, entity_no, version, tenant)
            select 1 + (n - 1) % 10, n, 4, 't' || n % 10 from generate_series(1, 10000) n;

            insert into fanout.queue_delivered (instance, entity_no, version, position, stream, partition, tenant)
            select instance, entity_no, version, 29999 + entity_no, 1, 0, tenant from fanout.queue_item;

            insert into fanout.queue_held (instance, no, entity_no, version, enqueued_at, attempts, failures, state, tenant, cause)
            select instance, no + 10000, entity_no, 3, now(), 1, 1, 'DEAD', tenant, 'failed' from fanout.queue_item;

            insert into fanout.rollup_member (replaced, version, rollup, tenant, type, id, group_id, amount)
            select 0, 1, 'stock', '', 'asset', n, n, n from generate_series(1, 30000) n;

            insert into fanout.rollup_part (entities, rollup, tenant, group_id, amount)
            select 1, 'stock', '', n, n from generate_series(1, 30000) n;
            """;

    /** Creates the schema in an empty database and brings it into this state. */
    void prepare(TestDatabase database) {
        Shop.on(database.dataSource()).close();
        database.execute(STOP_AUTOVACUUM);
        if (this == EMPTY_AND_ANALYZED || this == FILLED_AFTER_ANALYZE) {
            database.execute("vacuum analyze");
        }
        if (isFilled()) {
            database.execute(FILL);
        }
        if (this == FILLED_AND_ANALYZED) {
            database.execute("analyze");
        }
    }

    boolean isFilled() {
        return this != EMPTY && this != EMPTY_AND_ANALYZED;
    }
}
