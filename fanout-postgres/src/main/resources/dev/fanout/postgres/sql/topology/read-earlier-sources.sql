-- Reads the sources of a child's stream, if one of them has records and may have had them before the inclusion.
-- Parameters: 1 child · 2 whether the child itself must have been attached at the beginning
-- Reads: attachment by attachment_child_key; stream (small); log, one probe of the primary key per source · Locks: nothing
select s.name, a.kind in ('QUEUE', 'STREAM'), array(select o.name from ${schema}.stream o where o.no = any (s.sources) order by o.name)
  from ${schema}.attachment a
  join ${schema}.stream s on s.no = a.stream
 where a.child = ? and a.detached_at is null and (a.declared @> '{"fromBeginning": true}') = ? and s.boundary > 0
   and exists (select from pg_catalog.unnest(s.sources) o (no)
                cross join lateral (select from ${schema}.log l where l.stream = o.no order by l.partition, l.position limit 1) l)
