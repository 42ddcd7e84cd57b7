-- Reads the entities that have records in a partition from a position on, with the lowest version of each.
-- Parameters: 1 stream · 2 partition · 3 first position · 4 record limit
-- Reads: log by a range of the primary key; event by primary key, once per record · Locks: nothing
-- Also returns the position of each entity's last record.
select v.entity_no, min(v.version), max(l.position)
  from (select g.position, g.event_seq from ${schema}.log g
         where g.stream = ? and g.partition = ? and g.position >= ?
         order by g.position limit ?) l
 cross join lateral (select e.entity_no, e.version from ${schema}.event e where e.seq = l.event_seq offset 0) v
 group by v.entity_no
