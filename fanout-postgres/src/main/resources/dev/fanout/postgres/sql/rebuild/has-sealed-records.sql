-- Returns whether a new attachment's cursors start before the end of a sealed partition. anchor-cursors.sql does that for a delayed child
-- that was attached at the tail, while records from before the repartition are not due.
-- Parameters: 1 attachment
-- Reads: attachment, stream; cursor and log, one probe of the primary key per sealed partition · Locks: nothing
select exists (
    select from ${schema}.attachment a
      join ${schema}.stream s on s.no = a.stream
     cross join lateral (select ${schema}.span(0, ${schema}.set_start(s, a.reading_set))::integer as partition) p
     where a.no = ?
       and (select k.position from ${schema}.cursor k where k.attachment = a.no and k.partition = p.partition order by k.step desc limit 1)
        <= (select l.position from ${schema}.log l where l.stream = s.no and l.partition = p.partition order by l.position desc limit 1))
