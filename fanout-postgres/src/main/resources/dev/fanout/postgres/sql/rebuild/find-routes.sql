-- Reads the routes in one batch of the history. Stores them and the batch's end, if the batch continues the stored scan.
-- Reads: event by a range of its primary key · Writes: history_scan (small) · Locks: those rows
-- Returns each route with its first and last seq, and the number of its events.
with found as materialized (
    select v.streams, min(v.seq) as first_seq, max(v.seq) as last_seq, count(*) as events
      from (select e.seq, e.streams from ${schema}.event e where e.seq > :after_seq::bigint order by e.seq limit :limit::integer) v
     group by v.streams
), saved as (
    insert into ${schema}.history_scan as s (route, seq)
    select n.route, least(n.seq, (select coalesce(min(h.seq), 0) from ${schema}.history_horizon h))
      from (select f.streams, f.first_seq - 1 from found f where f.streams <> '{}'
            union all
            select '{}', max(f.last_seq) from found f having count(*) > 0) n (route, seq)
     where :after_seq::bigint <= coalesce((select k.seq from ${schema}.history_scan k where k.route = '{}'), 0)
    on conflict (route) do update set seq = excluded.seq where s.route = '{}' and s.seq < excluded.seq
)
select f.streams, f.first_seq, f.last_seq, f.events from found f
