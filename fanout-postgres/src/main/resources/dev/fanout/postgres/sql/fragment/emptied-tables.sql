-- The tables that have lost rows which other tables need. The last entity is never deleted, so a gate beyond it proves a loss.
-- So does a cursor without any attachment (see delete-stream.sql), and a stream's first record without its event. Pruning can take
-- the event of a partition's last record, which then has expired or remains the last.
select t.name, m.gated
  from (select max((select max(g.entity_no) from ${schema}.gate g where g.attachment = a.no)) as gated from ${schema}.attachment a) m
 cross join lateral (values
       ('incarnation', (select max(i.no) from ${schema}.incarnation i) is null),
       ('stream', (${include:lost-streams}) and (select max(l.stream) from ${schema}.log l) is not null),
       ('attachment', (select max(a.no) from ${schema}.attachment a) is null and (select max(s.no) from ${schema}.stream s) is not null
                      and (select max(c.attachment) from ${schema}.cursor c) is not null
                      -- V38, which adds this function, deletes the cursors that earlier releases left behind.
                      and pg_catalog.to_regproc('${schema}.advisory_locks') is not null),
       ('event', exists (
           select from ${schema}.stream s
            cross join lateral (select f.* from ${schema}.log f where f.stream = s.no order by f.partition, f.position limit 1) l
            where (select e.seq from ${schema}.event e where e.seq = l.event_seq) is null
              and (l.position < (select max(h.position) from ${schema}.log h where h.stream = s.no and h.partition = l.partition)
                   or (select max(e.seq) from ${schema}.event e) is null)
              and (l.committed_at > pg_catalog.now() - s.retention or (select max(p.stream) from ${schema}.pruned p) is null))),
       ('entity', m.gated > coalesce((select max(n.no) from ${schema}.entity n), 0))) t (name, emptied)
 where t.emptied
