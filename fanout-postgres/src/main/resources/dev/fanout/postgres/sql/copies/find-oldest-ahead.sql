-- Returns the age of the oldest transaction in which a child has applied an event that lies ahead of its copies' cursor. A gate is written
-- in the transaction of the handler's rows. Returns no row if the copies have every event that the live tables have.
-- Reads: rebuild, attachment, stream; for each partition, cursor and at most 20,000 records of log, each with a probe of event_pkey and gate_pkey
-- Locks: nothing
select max(g.age)
  from ${schema}.rebuild r
  join ${schema}.attachment a on a.child = r.child
  join ${schema}.stream s on s.no = a.stream
 cross join lateral pg_catalog.generate_series(0, s.partitions - 1) p (partition)
 cross join lateral (select c.position from ${schema}.cursor c
                      where c.attachment = r.attachment and c.partition = p.partition order by c.step desc limit 1) c
 cross join lateral (select l.event_seq from ${schema}.log l
                      where l.stream = a.stream and l.partition = p.partition and l.position >= c.position
                      order by l.position limit 20000) l
 cross join lateral (select e.entity_no, e.version from ${schema}.event e where e.seq = l.event_seq limit 1) e
 cross join lateral (select pg_catalog.age(g.xmin) from ${schema}.gate g
                      where g.attachment = a.no and g.entity_no = e.entity_no and g.version >= e.version
                      order by g.version limit 1) g (age)
 where r.no = :rebuild
having count(*) > 0
