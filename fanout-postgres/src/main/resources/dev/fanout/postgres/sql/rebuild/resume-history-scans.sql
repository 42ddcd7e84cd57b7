-- Advances the horizon, and returns it with each stored scan.
-- An append has its transaction id before it draws a seq. Every seq below a visible one therefore belongs to a transaction with a
-- lower id than this one, which MUST NOT have got its id before this statement's snapshot.
-- Parameters: none
-- Reads: incarnation and event, one backward probe each; history_scan (small) · Writes: history_horizon · Locks: that row
with seen as materialized (
    select (select coalesce(max(e.seq), 0) from ${schema}.event e) as seq, pg_catalog.pg_current_xact_id()::text::bigint as xid,
           pg_catalog.pg_snapshot_xmin(pg_catalog.pg_current_snapshot())::text::bigint as oldest_open
), advanced as (
    insert into ${schema}.history_horizon as h (incarnation, seq, next_seq, next_xid)
    select i.no, case when s.oldest_open >= s.xid then s.seq else 0 end, s.seq, s.xid
      from seen s cross join (select n.no from ${schema}.incarnation n order by n.no desc limit 1) i
    on conflict (incarnation) do update
       set seq = greatest(h.next_seq, excluded.seq), next_seq = excluded.next_seq, next_xid = excluded.next_xid
     where h.seq < excluded.next_seq and h.next_xid <= (select s.oldest_open from seen s)
    returning h.seq
)
select s.route, s.latest, s.seq, coalesce((select a.seq from advanced a), (select min(h.seq) from ${schema}.history_horizon h))
  from ${schema}.history_scan s
