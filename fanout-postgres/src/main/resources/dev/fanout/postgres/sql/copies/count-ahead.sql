-- Counts the events that explain why a copy has fewer rows: those that the child has applied ahead of its cursor, as is-ahead.sql finds
-- them, and the deletions that it has parked. Also counts the events that its rebuild has replayed.
-- Reads: rebuild, attachment, stream, rebuild_place, parked_entity, entity_pkey; for each partition, cursor and at most 20,000 records of log, each with a probe of
--   event_pkey and gate_pkey
-- Locks: nothing
select count(*) + (select count(*) from ${schema}.parked_entity b
                    cross join lateral (select from ${schema}.entity t where t.no = b.entity_no and t.deleted limit 1) t
                    where b.attachment = (select s.no from ${schema}.rebuild k join ${schema}.attachment s on s.child = k.child
                                           where k.no = :rebuild)),
       (select coalesce(sum(h.applied), 0)::bigint
          from (select max(l.applied) as applied from ${schema}.rebuild_place l where l.rebuild = :rebuild group by l.partition) h)
  from ${schema}.rebuild r
  join ${schema}.attachment a on a.child = r.child
  join ${schema}.stream s on s.no = a.stream
 cross join lateral pg_catalog.generate_series(0, s.partitions - 1) p (partition)
 cross join lateral (select c.position from ${schema}.cursor c
                      where c.attachment = a.no and c.partition = p.partition order by c.step desc limit 1) c
 cross join lateral (select l.event_seq from ${schema}.log l
                      where l.stream = a.stream and l.partition = p.partition and l.position >= c.position
                      order by l.position limit 20000) l
 cross join lateral (select e.entity_no, e.version from ${schema}.event e where e.seq = l.event_seq limit 1) e
 cross join lateral (select from ${schema}.gate g
                      where g.attachment = a.no and g.entity_no = e.entity_no and g.version >= e.version limit 1) g
 where r.no = :rebuild
