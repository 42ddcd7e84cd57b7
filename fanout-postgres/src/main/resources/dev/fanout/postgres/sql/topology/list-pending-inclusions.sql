-- Lists the streams whose sources are not all in effect. Each has its lane, whether a rebuild reads it, and whether events were
-- appended since it has declared them. Such a rebuild would get only some of the included events.
-- Parameters: none
-- Reads: stream, rebuild, attachment (small); event, one backward probe of the primary key · Locks: nothing
with recursive rebuilt (stream) as (
    select a.stream from ${schema}.rebuild r join ${schema}.attachment a on a.no = r.attachment
     where r.state in ('EMPTYING', 'FILLING', 'COMPARING')
    union
    select a.stream from rebuilt b join ${schema}.attachment a on a.target = b.stream
)
select s.no, s.lane, s.no in (select b.stream from rebuilt b), s.boundary < (select coalesce(max(e.seq), 0) from ${schema}.event e)
  from ${schema}.stream s
 where s.included <> s.sources
