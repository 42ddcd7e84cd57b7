-- Begins a new incarnation if the database was restored to an earlier state, or if the caller is certain that it was. Does
-- nothing if another node already did. A restore shows as a different timeline or cluster, a reloaded schema (is_reloaded in V8),
-- a lower incarnation than the process has seen, or an attached child's cursor beyond the end of its log (partial restore or
-- manual deletion).
-- Parameters: 1 cause text · 2 certain boolean · 3 the highest number that the process has seen
-- Reads: incarnation by primary key, backward; attachment, stream (small); cursor and log, one backward probe of the primary key per
--   partition, in one statement: between two, a record could be published and examined. Retention always keeps a partition's last record.
-- Writes: incarnation · Locks: the new row. MUST follow lock-incarnations.sql, or two nodes could each begin an incarnation.
-- Returns the number of the new incarnation, if any.
insert into ${schema}.incarnation (no, system, timeline, cause)
select ${schema}.next_incarnation(a.seen, a.certain), t.system, t.timeline, a.cause
  from (select ?::text as cause, ?::boolean as certain, ?::integer as seen) a
 cross join (select n.no, n.system, n.timeline from ${schema}.incarnation n order by n.no desc limit 1) i
 cross join ${schema}.timeline() t
 where a.certain or (i.system, i.timeline) <> (t.system, t.timeline) or i.no < a.seen or ${schema}.is_reloaded()
    or ${include:has-cursor-beyond-log}
on conflict (no) do nothing
returning no
