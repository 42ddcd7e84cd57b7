-- Returns whether every child of a stream has an entity type from accept-unrouted.sql.
-- Reads: attachment (small) · Locks: nothing
select not exists (select from ${schema}.attachment a
                    where a.stream = :stream and a.detached_at is null and a.declared -> 'unrouted' -> :type::text is null)
