-- Writes the checkpoints of several children. Each checkpoint stores its cursor row and gates, or nothing. A refused
--   checkpoint does not affect the others.
-- Parameters, one array entry per checkpoint: 1 attachment · 2 epoch · 3 resource · 4 node · 5 token · 6 stream · 7
--   partition · 8 step · 9 position · 10 applied · 11 gated · 12 skipped · 13 filtered · 14 parked · 15 discarded · 16
--   lost · 17 previous step · 18 previous position · 19 position of the last record, -1 for none · 20 its publication
--   time (microseconds) · 21 its event id
-- Parameters, one entry per gate to add: 22 number of its checkpoint, from 1 · 23 entity number · 24 version; per gate
--   to remove: 25, 26, 27 the same
-- Returns per checkpoint, in order: whether the caller holds the lease in a current epoch, and whether the checkpoint
--   was written.
-- Reads: lease and attachment by primary key; cursor, log, event and gate by probes of the primary key · Writes:
--   cursor, gate
-- Locks: the lease rows FOR SHARE by ascending resource (bytewise, as raise-tokens.sql locks them), then the new and
--   the removed rows
-- MUST NOT receive two checkpoints of one child's partition: both would be reported as written.
-- The fencing check need not come last here, because it is part of the writing statement and its locks last until the
-- commit. A transaction that ends an ownership or an epoch changes the lease's token. It either waits for this commit,
-- or commits first and the checkpoint is refused.
-- Step AND position are compared: after a lost commit, another process may have written the same number of checkpoints
-- to other positions. Rows are inserted, not updated: under a held snapshot, updates in place fell from 10,900 to 960 a
-- second.
-- Checking the last record suffices, because a crash loses a suffix of commits: if that log row survived, so did all
-- earlier ones. Its publication time is needed, because the same event can return to the same position: if 9 and 8 were
-- published singly and lost, then 7, 8, 9 published together put 8 at its old position, and 7 would be skipped. A
-- missing row followed by later ones was removed by retention after it was read, which is no loss.
-- An existing gate version is no error: a gate read before a lost commit may be written again. Superseded rows are
-- removed by key and ctid, because a range scan would reread all dead rows that an old snapshot retains.
with checkpoint as materialized (
    select s.*
      from unnest(?::integer[], ?::text[], ?::text[], ?::bigint[], ?::bigint[], ?::integer[], ?::integer[], ?::bigint[], ?::bigint[],
                  ?::bigint[], ?::bigint[], ?::bigint[], ?::bigint[], ?::bigint[], ?::bigint[], ?::bigint[],
                  ?::bigint[], ?::bigint[], ?::bigint[], ?::bigint[], ?::text[]) with ordinality
           s (attachment, epoch, resource, node, token, stream, partition, step, position,
              applied, gated, skipped, filtered, parked, discarded, lost,
              from_step, from_position, last_position, last_at, last_event, ord)
), owned as materialized (
    select s.ord
      from checkpoint s
      join ${schema}.lease l on l.resource = s.resource and l.node = s.node and l.token = s.token
      join ${schema}.attachment a on a.no = s.attachment and a.epoch = s.epoch and a.detached_at is null
     order by l.resource collate "C"
       for share of l
), added as (
    insert into ${schema}.cursor
           (attachment, partition, step, position, anchor, applied, gated, skipped, filtered, parked, discarded, lost)
    select s.attachment, s.partition, s.step, s.position, coalesce(h.anchor, 0),
           s.applied, s.gated, s.skipped, s.filtered, s.parked, s.discarded, s.lost
      from owned o
      join checkpoint s on s.ord = o.ord
      left join lateral (select c.step, c.position, c.anchor from ${schema}.cursor c
                          where c.attachment = s.attachment and c.partition = s.partition
                          order by c.step desc limit 1) h on true
     where coalesce(h.step, 0) = s.from_step and coalesce(h.position, 0) = s.from_position
       and (s.last_position < 0
            or exists (
               select from ${schema}.log l
                where l.stream = s.stream and l.partition = s.partition and l.position = s.last_position
                  and (date_part('epoch', l.committed_at) * 1000000)::bigint = s.last_at
                  and (select v.id from ${schema}.event v where v.seq = l.event_seq) = s.last_event::uuid)
            or (select min(l.position) from ${schema}.log l
                 where l.stream = s.stream and l.partition = s.partition and l.position >= s.last_position) > s.last_position)
    on conflict (attachment, partition, step) do nothing
    returning attachment, partition, step
), written as materialized (
    select s.ord, s.attachment, s.partition, s.from_step
      from added d
      join checkpoint s on s.attachment = d.attachment and s.partition = d.partition and s.step = d.step
), superseded as (
    delete from ${schema}.cursor c
     where c.ctid = any (array(
           select p.ctid
             from written w
            cross join lateral (select o.ctid from ${schema}.cursor o
                                 where o.attachment = w.attachment and o.partition = w.partition and o.step = w.from_step limit 1) p))
), raised as (
    insert into ${schema}.gate (attachment, entity_no, version)
    select w.attachment, n.entity_no, n.version
      from unnest(?::integer[], ?::bigint[], ?::bigint[]) n (ord, entity_no, version)
      join written w on w.ord = n.ord
    on conflict (attachment, entity_no, version) do nothing
), passed as (
    delete from ${schema}.gate g
     where g.ctid = any (array(
           select p.ctid
             from unnest(?::integer[], ?::bigint[], ?::bigint[]) n (ord, entity_no, version)
             join written w on w.ord = n.ord
            cross join lateral (select o.ctid from ${schema}.gate o
                                 where o.attachment = w.attachment and o.entity_no = n.entity_no and o.version = n.version limit 1) p))
)
select o.ord is not null, w.ord is not null
  from checkpoint s
  left join owned o on o.ord = s.ord
  left join written w on w.ord = s.ord
 order by s.ord
