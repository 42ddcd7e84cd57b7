-- Moves a rebuild to its next state and notifies the nodes. Completing an in-place rebuild clears the child's rebuild mark,
-- unless the cursor missed records meanwhile or the database was restored, in which case the store may contain lost events.
-- Parameters: 1 next state · 2 rebuild · 3 expected state · 4 channel
-- Reads: rebuild_place, attachment, stream · Writes: rebuild, attachment · Locks: those rows
-- Leaves FILLING only when every partition has finished its backfill. Returns a row if the rebuild is in the next state.
with transitioned as (
    update ${schema}.rebuild r
       set state = case when r.cancelled then 'CANCELLED' else n.state end,
           cause = case when r.state = 'DROPPING' and r.form = 'DRILL' then r.cause end,
           ended_at = case when r.cancelled or n.state = 'DONE' then pg_catalog.clock_timestamp() end
      from (values (?::text)) n (state)
     where r.no = ? and r.state = ?
       and (r.state <> 'FILLING'
            or not exists (select from ${schema}.attachment a
                             join ${schema}.stream s on s.no = a.stream
                            cross join lateral pg_catalog.generate_series(0, s.partitions - 1) p (partition)
                            where a.no = r.attachment
                              and not exists (select from ${schema}.rebuild_place l
                                               where l.rebuild = r.no and l.partition = p.partition and l.through)))
    returning r.attachment, r.state, r.form, r.began_at
), rebuilt as (
    update ${schema}.attachment a
       set needs_rebuild = a.missed
                           or exists (select from ${schema}.incarnation i where i.began_at > t.began_at)
      from transitioned t
     where a.no = t.attachment and t.state = 'DONE' and t.form = 'IN_PLACE'
)
select pg_catalog.pg_notify(?, '') from transitioned
