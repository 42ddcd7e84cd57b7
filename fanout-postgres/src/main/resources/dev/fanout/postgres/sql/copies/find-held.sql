-- Returns the event at which a child's cursor is held, if the child has applied later events of other tenants. The new generation gets
-- those only after that event, so a switch would remove their rows until it succeeds. A failure's row outlasts it, so it counts only
-- until shortly after its retry was due.
-- Reads: rebuild, attachment, failure; for a failing partition, cursor and at most 20,000 records of log, each with a probe of event_pkey and gate_pkey
-- Locks: nothing
select n.tenant, n.type, n.id, held.version
  from ${schema}.rebuild r
  join ${schema}.attachment a on a.child = r.child
  join ${schema}.failure f on f.attachment = a.no and f.held_at is not null and f.retry_at > pg_catalog.clock_timestamp() - interval '2 minutes'
 cross join lateral (select c.position from ${schema}.cursor c
                      where c.attachment = a.no and c.partition = f.partition order by c.step desc limit 1) c
 cross join lateral (select e.entity_no, e.version from ${schema}.log l
                      cross join lateral (select e.entity_no, e.version from ${schema}.event e where e.seq = l.event_seq limit 1) e
                      where l.stream = a.stream and l.partition = f.partition and l.position = c.position limit 1) held
 cross join lateral (select n.tenant, n.type, n.id from ${schema}.entity n where n.no = held.entity_no limit 1) n
 cross join lateral (select from (select l.event_seq from ${schema}.log l
                                   where l.stream = a.stream and l.partition = f.partition and l.position > c.position
                                   order by l.position limit 20000) l
                      cross join lateral (select e.entity_no, e.version from ${schema}.event e where e.seq = l.event_seq limit 1) e
                      cross join lateral (select from ${schema}.gate g
                                           where g.attachment = a.no and g.entity_no = e.entity_no and g.version >= e.version limit 1) g
                      limit 1) ahead
 where r.no = :rebuild and not r.forced
 limit 1
