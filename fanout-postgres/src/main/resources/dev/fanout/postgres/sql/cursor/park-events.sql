-- Sets events aside for a child, to be delivered when their entity flows again.
-- Parameters: 1 attachment · 2 partition · 3 entity numbers (bigint[]) · 4 versions (bigint[]) · 5 positions (bigint[]) · 6 replays? (boolean[])
--   · 7 stream · 8 partition
-- Reads: event by (entity_no, version), log by primary key, one probe each per event · Writes: parked_event (insert) · Locks: the new rows
-- One that was parked out of the history has no place in the log; met there, it gets its own, so that the cursor's counts say it. It stays what
--   it was, new or a replay: a stream brings everything once more when what publishes to it is attached again from the beginning.
-- By entity and version, and not through the log alone: a log row may have been removed since it was read, and its event is then still
--   to be kept. One that is parked already is no error: what was parked before a lost connection may be parked again.
insert into ${schema}.parked_event (attachment, partition, entity_no, version, position, committed_at, tenant_seq, replayed)
select ?, ?, n.entity_no, n.version, n.position, coalesce(l.committed_at, pg_catalog.clock_timestamp()), l.tenant_seq, n.replayed
  from unnest(?::bigint[], ?::bigint[], ?::bigint[], ?::boolean[]) n (entity_no, version, position, replayed)
 cross join lateral (select from ${schema}.event e
                      where e.entity_no = n.entity_no and e.version = n.version limit 1) v
  left join lateral (select g.committed_at, g.tenant_seq from ${schema}.log g
                      where g.stream = ? and g.partition = ? and g.position = n.position limit 1) l on true
on conflict (attachment, entity_no, version) do update
   set position = excluded.position, committed_at = excluded.committed_at
 where parked_event.position > excluded.position
