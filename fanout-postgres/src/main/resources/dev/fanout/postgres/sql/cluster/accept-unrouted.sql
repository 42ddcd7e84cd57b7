-- Accepts, for a stream's children, every entity type that its events_not_routed names.
-- Parameters: 1 kind · 2 stream
-- Reads: problem by primary key; stream, attachment (small) · Writes: attachment · Locks: those rows by ascending number
with reported as (
    select s.no, pg_catalog.jsonb_object_agg(t.type, true) as types
      from ${schema}.problem p join ${schema}.stream s on s.name = p.subject, lateral (${include:unrouted-types}) t
     where p.kind = ? and p.subject = ?
     group by s.no)
update ${schema}.attachment a
   set declared = a.declared || pg_catalog.jsonb_build_object('unrouted', coalesce(a.declared -> 'unrouted', '{}') || r.types)
  from reported r
 where a.no = any (array(select d.no from ${schema}.attachment d where d.stream = r.no order by d.no for no key update))
