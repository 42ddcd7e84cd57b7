-- Takes a rebuild from a state to the next, and tells the nodes. Where it is done in place, the child needs none any more, unless its cursor has
-- missed records meanwhile, or the database was restored, so that the store may hold what was lost.
-- Parameters: 1 next state · 2 its number · 3 state that it must be in · 4 channel
-- Reads: rebuild_place, attachment, stream · Writes: rebuild, attachment · Locks: those rows
-- FILLING is left only when every partition is through. Returns a row if it is in the next state.
with turned as (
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
      from turned t
     where a.no = t.attachment and t.state = 'DONE' and t.form = 'IN_PLACE'
)
select pg_catalog.pg_notify(?, '') from turned
