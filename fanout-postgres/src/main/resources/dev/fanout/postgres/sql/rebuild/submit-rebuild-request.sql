-- Stores a rebuild request, deletes those that expired more than an hour ago, and notifies the nodes.
-- Writes: rebuild_request (small) · Locks: the new and the deleted rows
with purged as (
    delete from ${schema}.rebuild_request q
     where q.id in (select o.id from ${schema}.rebuild_request o
                     where o.expires_at < pg_catalog.clock_timestamp() - interval '1 hour'
                       for update skip locked)
), stored as (
    insert into ${schema}.rebuild_request (id, child, options, in_place, expires_at)
    values (:id::uuid, :child, pg_catalog.array_remove(:options::text[], 'IN_PLACE'), 'IN_PLACE' = any (:options::text[]),
            pg_catalog.statement_timestamp() + :timeout_micros::bigint * interval '1 microsecond')
)
select pg_catalog.pg_notify(:channel, '')
