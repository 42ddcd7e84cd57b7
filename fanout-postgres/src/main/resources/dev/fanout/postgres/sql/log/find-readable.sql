-- Finds the first record from a position on whose event exists. Returns the head if there is none, and null past the head.
-- Parameters: 1 stream · 2 partition · 3 first position · 4 stream · 5 partition · 6 first position
-- Reads: log by a range of the primary key; event and entity by primary key, once per record · Locks: nothing
select coalesce((select l.position from ${schema}.log l
                  where l.stream = ? and l.partition = ? and l.position >= ?
                    and exists (select from ${schema}.event v join ${schema}.entity t on t.no = v.entity_no
                                 where v.seq = l.event_seq offset 0)
                  order by l.position limit 1),
                (select l.position + 1 from ${schema}.log l
                  where l.stream = ? and l.partition = ? and l.position >= ?
                  order by l.position desc limit 1))
