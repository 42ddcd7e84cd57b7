-- Creates the cursors of an attachment that is backfilled from history: at the child's previous position in each partition, or at
-- the oldest retained record. The cursor, not the backfill, delivers whatever the child had not examined, including transactions
-- still open. MUST run after the child's tokens are locked, or the child could advance further.
-- A delayed child that was attached at the tail and has examined nothing may have records behind its cursor that are not yet due.
-- The new cursor then starts at the first such record, or the backfill would deliver them early. Times never decrease within a
-- partition, so a binary search finds it; records removed by retention count as due.
-- Parameters: 1 previous attachment · 2 attachment
-- Reads: attachment, stream; cursor and log, one probe of the primary key per partition, and about 20 more log probes for a delay
-- Writes: cursor · Locks: the new rows
insert into ${schema}.cursor
       (attachment, partition, step, position, anchor, applied, gated, skipped, filtered, parked, discarded, lost)
select a.no, p.partition, 0, t.position, t.position, 0, 0, 0, 0, 0, 0, 0
  from ${schema}.attachment a
  join ${schema}.stream s on s.no = a.stream
 cross join lateral pg_catalog.generate_series(0, s.partitions - 1) p (partition)
 cross join lateral (select coalesce((select l.position from ${schema}.log l
                                       where l.stream = s.no and l.partition = p.partition
                                       order by l.position limit 1), 0) as first) o
 cross join lateral (select greatest(c.position, o.first) as stands, c.position > c.anchor as moved
                       from ${schema}.cursor c
                      where c.attachment = ? and c.partition = p.partition
                      order by c.step desc limit 1) c
 cross join lateral (
    with recursive search (low, high) as (
        select case when c.moved or a.delay = '0' then c.stands else o.first end, c.stands
        union all
        select case when m.due then m.middle + 1 else k.low end, case when m.due then k.high else m.middle end
          from search k
         cross join lateral (
            select (k.low + k.high) / 2 as middle,
                   coalesce((select l.committed_at <= (select pg_catalog.clock_timestamp()) - a.delay from ${schema}.log l
                              where l.stream = s.no and l.partition = p.partition and l.position = (k.low + k.high) / 2), true) as due) m
         where k.low < k.high
    )
    select max(k.low) as position from search k
 ) t
 where a.no = ?
