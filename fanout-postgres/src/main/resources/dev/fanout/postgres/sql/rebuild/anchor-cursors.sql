-- Gives an attachment that is filled from the history its cursors: each partition where the child's stood, or at the oldest kept record. What the
-- child had not examined then, a transaction that is open now included, is the cursor's and not the history's. MUST follow the lock of the
-- child's tokens, or it would examine more.
-- A child with a delay that was attached at the tail, and has examined nothing since, stands before records that it never waited for. There the
-- new cursor begins at the first one that is not due, or the history would bring those early. Times never fall within a partition, so it is
-- found by halving; what retention has removed was due.
-- Parameters: 1 attachment of the child until now · 2 attachment
-- Reads: attachment, stream; cursor and log, one probe of the primary key per partition, and some twenty more of log's for a delay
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
