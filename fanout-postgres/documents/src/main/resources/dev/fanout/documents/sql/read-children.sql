-- Reads the children of a documents stream and of the streams below it.
-- late_at is when the child, or one upstream, was attached after its stream's first record; null if none was, or if the child has been
-- rebuilt since, which sets last_entity to 0, or if an operator has accepted it.
-- A history window rules out a backfill, because it removes current documents.
-- Leaves out new generations, and the children of other definitions, which have a backfill of their own.
-- Reads: stream, attachment, rebuild, node (small); cursor, one probe per partition of a child that was added later · Locks: none
with recursive root as (select s.no, s.name, s.history from ${schema}.stream s where s.name = :definition),
tree (no, target, path) as (
    select a.no, a.target, array[a.no] from root join ${schema}.attachment a on a.stream = root.no and a.detached_at is null
    union all
    select a.no, a.target, t.path || a.no from tree t join ${schema}.attachment a on a.stream = t.target and a.detached_at is null
)
select a.no, a.child, a.epoch,
       case when l.late_at > coalesce(a.start_accepted_at, '-infinity') then l.late_at::text end as late_at,
       exists (select from ${schema}.rebuild b where b.child = a.child and b.ended_at is null) as rebuilding,
       exists (select from ${schema}.rebuild b where b.attachment = a.no and b.state <> 'DONE') as incomplete,
       l.late_at is not null and a.kind = 'SELF_GATED' and a.stream = root.no and a.declared @> '{"new": true}'
           and coalesce(root.history, 'all') in ('all', 'latest') as needs_backfill,
       not a.paused and exists (select from ${schema}.node n where a.child = any (n.children)) as running,
       a.kind <> 'QUEUE' and a.declared @> '{"new": false}' as reattached,
       (select d.refreshed_at::text from ${schema}.document_definition d where d.name = root.name and l.late_at is not null) as refreshed_at
  from root
 cross join tree t
  join ${schema}.attachment a on a.no = t.no
 cross join lateral (
    select max(u.attached_at) as late_at
      from ${schema}.attachment u
      join ${schema}.stream s on s.no = u.stream
     where a.target is null and u.no = any (t.path) and u.last_entity > 0 and (a.last_entity > 0 or u.attached_at > a.attached_at)
       and exists (select from pg_catalog.generate_series(0, s.partitions - 1) p (partition)
                    where (select c.anchor from ${schema}.cursor c
                            where c.attachment = u.no and c.partition = p.partition order by c.step desc limit 1) > 0)) l
 where a.child not like '%@%'
   and not exists (select from ${schema}.stream s, ${schema}.attachment o
                    where s.no = a.stream and o.child like '%.resolver' and a.child = left(o.child, -9) || '.from.' || s.name)
 order by a.child
