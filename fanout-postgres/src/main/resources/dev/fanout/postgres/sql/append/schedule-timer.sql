-- Stores a timer in the caller's transaction, and replaces the one with the same key. Sends no notification.
-- Returns the microseconds until it is due.
-- Reads: entity by its unique key · Writes: timer by primary key · Locks: the timer, until the transaction ends
insert into ${schema}.timer as t (due_at, fire_at, entity_version, size, deletes, history_only, tenant, key, entity_type, entity_id,
                                  idempotency_key, streams, event_ids, event_types, payloads, headers)
select g.due_at, greatest(g.due_at, pg_catalog.clock_timestamp()), coalesce(e.version, 0), g.size, g.deletes, g.history_only, g.tenant,
       g.key, g.entity_type, g.entity_id, g.idempotency_key, g.streams, g.event_ids, g.event_types, g.payloads, g.headers
  from (values (:due_at::text::timestamptz, :tenant::text, :key::text, :entity_type::text, :entity_id::text, :idempotency_key::text,
           :bytes::bigint, :deletes::boolean, :history_only::boolean,
                :streams::text[], :event_ids::text[], :event_types::text[], :payloads::text[], :headers::text[]))
       g (due_at, tenant, key, entity_type, entity_id, idempotency_key, size, deletes, history_only,
          streams, event_ids, event_types, payloads, headers)
  left join lateral (select least(k.version, :seen_version::bigint) as version from ${schema}.entity k
                      where k.tenant = g.tenant and k.type = g.entity_type and k.id = g.entity_id limit 1) e on true
    on conflict (tenant, key) do update
   set due_at = excluded.due_at, fire_at = excluded.fire_at, entity_version = excluded.entity_version, size = excluded.size,
       attempts = 0, cause = null, deletes = excluded.deletes, history_only = excluded.history_only,
       entity_type = excluded.entity_type, entity_id = excluded.entity_id, idempotency_key = excluded.idempotency_key,
       streams = excluded.streams, event_ids = excluded.event_ids, event_types = excluded.event_types, payloads = excluded.payloads,
       headers = excluded.headers
returning greatest(extract(epoch from t.fire_at - pg_catalog.clock_timestamp()) * 1000000, 0)::bigint
