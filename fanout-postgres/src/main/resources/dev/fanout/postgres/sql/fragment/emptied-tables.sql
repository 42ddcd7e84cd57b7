-- The tables that have lost rows which other tables need. The last entity is never deleted, so a gate beyond it proves a loss.
-- So does a cursor without any attachment (see delete-stream.sql), and a stream's first record without its event. Pruning can take
-- the event of a partition's last record, which then has expired or remains the last.
-- The first record is found by bisection: until a vacuum, a scan from position 0 reads the index entries of all expired records.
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
            cross join lateral (
                  select p.partition, g.position from (select ${schema}.span(0, s.partitions)::integer as partition) p
                   cross join lateral (select f.position from ${schema}.log f
                                        where f.stream = s.no and f.partition = p.partition order by f.position desc limit 1) g
                   limit 1) h
            cross join lateral (
                  with recursive search (low, middle, high) as (
                      select 0::bigint, 0::bigint, h.position
                      union all
                      select n.low, (n.low + n.high) / 2, n.high from search k
                       cross join lateral (select case count(*) when 0 then k.middle else k.low end as low,
                                                  case count(*) when 0 then k.high else k.middle end as high
                                             from ${schema}.log f
                                            where f.stream = s.no and f.partition = h.partition and f.position = k.middle) n
                       where k.high - k.low > 2048)
                  select f.* from ${schema}.log f
                   where f.stream = s.no and f.partition = h.partition and f.position >= (select max(k.low) from search k)
                   order by f.position limit 1) l
            where (select e.seq from ${schema}.event e where e.seq = l.event_seq) is null
              and (l.position < h.position or (select max(e.seq) from ${schema}.event e) is null)
              and (l.committed_at > pg_catalog.now() - s.retention or (select max(p.stream) from ${schema}.pruned p) is null))),
       ('entity', m.gated > coalesce((select max(n.no) from ${schema}.entity n), 0))) t (name, emptied)
 where t.emptied
