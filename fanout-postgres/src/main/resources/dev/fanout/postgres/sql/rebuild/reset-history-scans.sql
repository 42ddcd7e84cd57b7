-- Discards the progress of pruning after a restore or a move, because new events may then get numbers that the scans have passed.
-- Parameters: none
-- Reads: incarnation and event, one backward probe each · Writes: history_horizon, history_scan (small) · Locks: those rows
with valid as materialized (
    select h.incarnation from ${schema}.history_horizon h
     where h.incarnation = (select max(i.no) from ${schema}.incarnation i) and (select count(*) from ${schema}.history_horizon) = 1
       and h.next_seq <= (select coalesce(max(e.seq), 0) from ${schema}.event e)
       and h.next_xid <= pg_catalog.pg_snapshot_xmax(pg_catalog.pg_current_snapshot())::text::bigint
), scans as (
    delete from ${schema}.history_scan where not exists (select from valid)
)
delete from ${schema}.history_horizon h where h.incarnation <> all (array(select v.incarnation from valid v))
