-- Counts the given records that the log still holds, with the comparison of fragment/advance.sql.
-- Parameters: 1 position[] · 2 publication time[] (microseconds) · 3 event id[] · 4 stream · 5 partition
-- Reads: log and event by primary key, once per record · Locks: nothing
select count(*)
  from rows from (pg_catalog.unnest(?::bigint[]), pg_catalog.unnest(?::bigint[]), pg_catalog.unnest(?::text[]))
       r (position, published_at, event)
 where (select (date_part('epoch', l.committed_at) * 1000000)::bigint = r.published_at
               and (select v.id from ${schema}.event v where v.seq = l.event_seq) = r.event::uuid
          from ${schema}.log l
         where l.stream = ? and l.partition = ? and l.position = r.position)
