-- Takes a moved child's cursor back to where its two logs begin to differ (move-child.sql), once per partition. The former owner may
-- have gone further in the former log. The gates drop what it has applied there, and the anchor moves too, which preserves the counts.
-- What it has parked there loses its position, as if a rebuild had parked it (park-events.sql), or the cursor would count it twice.
-- The cursor stops at the oldest record: if release 0.12 has run the child since the move, retention may have passed that place.
-- A queue's instance that has fallen behind beyond that place goes back too. queue_delivered drops what it has received.
-- MUST precede the first delivery under the lease, and be followed by assert-lease.sql in its transaction.
-- Reads: attachment by primary key; if it has moved, cursor and log by one probe each, its parked events and its lagging instances
-- Writes: attachment, cursor, parked_event, queue_behind · Locks: those rows
with moved as materialized (
    select a.no, a.stream, a.diverges_at[:partition::integer + 1] as position
      from ${schema}.attachment a
     where a.no = :attachment::integer and a.diverges_at[:partition::integer + 1] is not null
       for no key update
), cleared as (
    update ${schema}.attachment a set diverges_at[:partition::integer + 1] = null
     where a.no = :attachment::integer and exists (select from moved)
), ahead as materialized (
    select c.*, t.position as target
      from moved m
     cross join lateral (select * from ${schema}.cursor k
                          where k.attachment = m.no and k.partition = :partition::integer order by k.step desc limit 1) c
     cross join lateral (select l.position from ${schema}.log l
                          where l.stream = m.stream and l.partition = c.partition and l.position >= m.position
                          order by l.position limit 1) t
     where c.position > t.position
), lagging as (
    update ${schema}.queue_behind b set position = c.target
      from ahead c
     where b.attachment = :attachment::integer and b.partition = c.partition and b.position > c.target
), unplaced as (
    update ${schema}.parked_event p set position = 4611686018427387904 + p.version
      from ahead c
     where p.attachment = :attachment::integer and p.partition = c.partition and p.position >= c.target and p.position < c.position
    returning 1
)
insert into ${schema}.cursor
       (attachment, partition, step, position, anchor, applied, gated, skipped, filtered, parked, discarded, lost)
select c.attachment, c.partition, c.step + 1, c.target, c.anchor - (c.position - c.target) + u.events,
       c.applied, c.gated, c.skipped, c.filtered, c.parked - u.events, c.discarded, c.lost
  from ahead c cross join (select count(*) from unplaced) u (events)
