-- Reads the progress or outcome of a child's latest rebuild. While it fills, an event that still fails supplies the cause.
-- Parameters: 1 child · 2 rebuild number, or 0 for any
-- Reads: rebuild, attachment, problem; rebuild_place, failure and gate, a few rows for each partition; parked_entity of its attachment;
--   ignored_append, a row for each session
-- Locks: nothing
-- Index: rebuild_child_key, rebuild_place_pkey, parked_entity_pkey, failure_pkey, gate_pkey, ignored_append_pkey
-- Within a page, the backfill stores only the number of applied events, and it has read at least those.
select r.form, r.state, coalesce(greatest(p.examined, case when r.state <> 'DONE' then p.applied end), 0), r.events,
       coalesce(p.applied, 0), b.parked,
       coalesce(case when r.state = 'FILLING' then r.cause || '; first failure: ' || b.cause end, r.cause,
                (select f.cause from ${schema}.failure f
                  where f.attachment = r.attachment and r.state = 'FILLING' and f.entity_no is not null
                    and not exists (select from ${schema}.gate g
                                     where g.attachment = f.attachment and g.entity_no = f.entity_no and g.version >= f.version)
                  order by f.partition limit 1),
                b.cause,
                (select m.cause from ${schema}.attachment a
                   join ${schema}.problem m on m.kind = 'rebuild_incomplete'
                                           and m.subject = r.child || coalesce('@' || nullif(a.generation, 0), '')
                  where a.no = r.attachment and r.state = 'DONE')),
       (extract(epoch from coalesce(r.ended_at, pg_catalog.clock_timestamp()) - r.began_at) * 1000000)::bigint,
       (extract(epoch from r.ended_at) * 1000000)::bigint,
       r.state = 'DONE' and ${include:is-unordered},
       (select coalesce(sum(i.appends), 0)::bigint from ${schema}.ignored_append i where i.rebuild = r.no),
       r.tables, r.live_rows, r.copy_rows
  from ${schema}.rebuild r
 cross join lateral (select sum(h.examined)::bigint as examined, sum(h.applied)::bigint as applied
                       from (select distinct on (l.partition) l.examined, l.applied from ${schema}.rebuild_place l
                              where l.rebuild = r.no
                              order by l.partition, l.step desc) h) p
 cross join lateral (select count(*) as parked, (pg_catalog.array_agg(e.cause order by e.parked_at, e.entity_no))[1] as cause
                       from ${schema}.parked_entity e
                      where e.attachment = r.attachment) b
 where r.child = ? and ? in (0, r.no)
