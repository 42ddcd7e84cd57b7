-- The common table expressions that say which events pruning must keep.
-- Requires: WITH RECURSIVE, and ended-sets.sql
-- oldest: the lowest seq in the outbox or a log. Every event from there on is kept.
-- sorted: entities in ascending order, each with its lowest version that is kept individually, together with its later versions. These
--   events can outlive log retention, so they do not protect all newer events: parked and queued events, a tenant's last event (a
--   sequential reader of the tenant would stop without it), and the event of each partition's last record, which never expires.
--   The exception is a partition that has ended and that every attached child has passed: no cursor reads its last row again.
head as (
    (select l.stream, l.partition, l.event_seq from ${schema}.log l
      order by l.stream desc, l.partition desc, l.position desc limit 1)
    union all
    select n.* from head h
     cross join lateral (select l.stream, l.partition, l.event_seq from ${schema}.log l
                          where (l.stream, l.partition) < (h.stream, h.partition)
                          order by l.stream desc, l.partition desc, l.position desc limit 1) n
), unread as materialized (
    select e.stream, least(e.below, (select min(${schema}.set_start(s, a.reading_set))
                                       from ${schema}.attachment a
                                       join ${schema}.stream s on s.no = a.stream
                                      where a.stream = e.stream and a.detached_at is null)) as below
      from ended e
), waiting as materialized (
    select w.entity_no, min(w.version) as version
      from (select i.entity_no, i.version from ${schema}.queue_item i
            union all
            select h.entity_no, h.version from ${schema}.queue_held h
            union all
            select u.entity_no, u.version from ${schema}.queue_undecided u
            union all
            select p.entity_no, p.version from ${schema}.parked_event p
            union all
            select t.entity_no, t.version from ${schema}.tenant_log t
            union all
            select e.entity_no, e.version from head h
             cross join lateral (select v.entity_no, v.version from ${schema}.event v where v.seq = h.event_seq limit 1) e
             where h.partition >= coalesce((select u.below from unread u where u.stream = h.stream), 0)) w
     group by w.entity_no
), sorted as materialized (
    select coalesce(pg_catalog.array_agg(w.entity_no order by w.entity_no), '{}') as entities,
           pg_catalog.array_agg(w.version order by w.entity_no) as versions
      from waiting w
), oldest as materialized (
    select least((select min(l.event_seq) from ${schema}.log l where l.event_seq not in (select h.event_seq from head h)),
                 (select min(o.event_seq) from ${schema}.outbox o)) as seq
)
