-- Whether an attached child's cursor is beyond the end of its log, which shows that the database has lost records.
exists (
    select from ${schema}.attachment c
      join ${schema}.stream s on s.no = c.stream
     cross join lateral generate_series(0, s.partitions - 1) p (partition)
     cross join lateral (select k.position from ${schema}.cursor k
                          where k.attachment = c.no and k.partition = p.partition
                          order by k.step desc limit 1) at
      left join lateral (select l.position from ${schema}.log l
                          where l.stream = s.no and l.partition = p.partition
                          order by l.position desc limit 1) last on true
     where c.detached_at is null and at.position > coalesce(last.position + 1, 0))
