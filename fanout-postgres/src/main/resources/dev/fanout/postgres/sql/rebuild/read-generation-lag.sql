-- Counts the records by which a new generation lags behind the child that it will replace.
-- Parameters: 1 rebuild
-- Reads: rebuild, attachment, stream; cursor, two backward probes of the primary key per partition · Locks: nothing
-- Returns null while any partition is backfilling. There is no lag behind a child that has examined nothing.
select case when pg_catalog.bool_and(exists (select from ${schema}.rebuild_place l
                                              where l.rebuild = r.no and l.partition = p.partition and l.through))
           then sum(case when old.position > old.anchor then greatest(0, old.position - new.position) else 0 end)::bigint end
  from ${schema}.rebuild r
  join ${schema}.attachment a on a.child = r.child
  join ${schema}.stream s on s.no = a.stream
 cross join lateral pg_catalog.generate_series(0, s.partitions - 1) p (partition)
 cross join lateral (select c.position, c.anchor from ${schema}.cursor c
                      where c.attachment = a.no and c.partition = p.partition order by c.step desc limit 1) old
 cross join lateral (select c.position from ${schema}.cursor c
                      where c.attachment = r.attachment and c.partition = p.partition order by c.step desc limit 1) new
 where r.no = ? and r.state = 'FILLING'
