-- Sets the delay of an attached child. Records that were already delivered are unaffected.
-- An operator's change records the declared delay that it overrides as replacedDelay. A deploy's change removes that.
-- Parameters: 1 child · 2 child · 3 delay in microseconds · 4 the delay that a deploy expects to replace, or -1 for an operator
-- Reads: stream by primary key · Writes: attachment · Locks: the stream's row as lock-stream.sql does, then the attachment's · Index: attachment_child_key
-- MUST lock the stream first, as the start and the switch of a rebuild do, which copy the delay.
with s as materialized (
  select s.no
    from ${schema}.stream s
   where s.no = (select a.stream from ${schema}.attachment a where a.child = ? and a.detached_at is null)
     for no key update)
update ${schema}.attachment a
   set delay = p.micros * interval '1 microsecond',
       declared = pg_catalog.jsonb_strip_nulls(a.declared || pg_catalog.jsonb_build_object('replacedDelay', case when p.expected < 0 then
           nullif(coalesce((a.declared ->> 'replacedDelay')::bigint, (extract(epoch from a.delay) * 1000000)::bigint), p.micros) end))
  from s, (values (?::text, ?::bigint, ?::bigint)) p (child, micros, expected)
 where a.stream = s.no and a.child = p.child and a.detached_at is null
   and case when p.expected < 0 then a.delay <> p.micros * interval '1 microsecond' else a.delay = p.expected * interval '1 microsecond' end
