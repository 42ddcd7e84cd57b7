-- Has the gates of a child's attachment until now kept, and of those before that are still asked for, as long as the next one's cursor stands before the
-- end that the log has now: what was delivered ahead of the cursor is there, and comes again as a replay. Where it stands at the end there is nothing;
-- but a child that needs a rebuild may come to any of it again, since a stream brings everything once more when what publishes to it is attached again.
-- MUST follow the lock of the child's tokens, or more would be delivered behind that end.
-- Parameters: 1 attachment of the child until now · 2 the same · 3 attachment
-- Reads: attachment, stream, predecessor; cursor and log, one backward probe of the primary key per partition
-- Writes: predecessor · Locks: the new rows
insert into ${schema}.predecessor (attachment, partition, before, until)
select a.no, p.partition, b.before, b.until
  from ${schema}.attachment a
  join ${schema}.stream s on s.no = a.stream
 cross join lateral pg_catalog.generate_series(0, s.partitions - 1) p (partition)
 cross join lateral (select c.position from ${schema}.cursor c
                      where c.attachment = a.no and c.partition = p.partition
                      order by c.step desc limit 1) c
 cross join lateral (
    select ?::integer as before, coalesce((select l.position + 1 from ${schema}.log l
                                            where l.stream = s.no and l.partition = p.partition
                                            order by l.position desc limit 1), 0) as until
    union all
    select e.before, e.until from ${schema}.predecessor e where e.attachment = ? and e.partition = p.partition
 ) b
 where a.no = ? and (a.needs_rebuild or b.until > c.position)
