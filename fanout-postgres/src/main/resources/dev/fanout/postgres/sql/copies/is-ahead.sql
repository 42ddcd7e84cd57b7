-- Returns a row if a child with copies has applied events ahead of its cursor, as with concurrency or a failing event. The copies get
-- those only after the switch, so readers would miss their rows for a moment. A busy child may always be ahead, so this holds the
-- switch for at most 20 seconds.
-- Parameters: 1 rebuild
-- Reads: rebuild, attachment, stream; for each partition, cursor and at most 1,000 records of log, each with a probe of event_pkey and gate_pkey
-- Locks: nothing
select r.no
  from ${schema}.rebuild r
  join ${schema}.attachment a on a.child = r.child
  join ${schema}.stream s on s.no = a.stream
 cross join lateral pg_catalog.generate_series(0, s.partitions - 1) p (partition)
 cross join lateral (select c.position from ${schema}.cursor c
                      where c.attachment = a.no and c.partition = p.partition order by c.step desc limit 1) c
 cross join lateral (select l.event_seq from ${schema}.log l
                      where l.stream = a.stream and l.partition = p.partition and l.position >= c.position
                      order by l.position limit 1000) l
 cross join lateral (select e.entity_no, e.version from ${schema}.event e where e.seq = l.event_seq limit 1) e
 cross join lateral (select from ${schema}.gate g
                      where g.attachment = a.no and g.entity_no = e.entity_no and g.version >= e.version limit 1) g
 where r.no = ? and not r.forced and r.first_counted_at > pg_catalog.clock_timestamp() - interval '20 seconds'
 limit 1
