-- Reads the lag of each lane and of each attached child's partitions. It uses one snapshot, so an event in transit is counted in
-- exactly one place.
-- Parameters: none
-- Returns for a lane: a null child, its number, waiting, age, asleep and relay of the view backlog, its owner's silence, its lease's
--   token as step, and the latest time before which history was pruned, which all lanes share; for a child's partition: the
--   columns of the view progress, the last failure and whether it still holds up delivery, the last drill's result, and the nodes that can
--   run the child. Times in microseconds.
-- Reads: the views backlog and progress, which say by what index; failure, problem and cursor by primary key; rebuild by rebuild_child_key; pruned and compacted, a row for each stream;
--   attachment and lease by primary key; node, incarnation (small) · Locks: nothing
-- MUST follow plan-by-index.sql: with many children it looks expensive, and would be compiled for seconds each time.
select null::text as child, null::text as stream, b.lane as no, b.waiting as due,
       (extract(epoch from b.age) * 1000000)::bigint as age,
       -- only the owner counts: an earlier one may have crashed and still be registered
       (select (extract(epoch from greatest(pg_catalog.clock_timestamp() - k.looked_at[b.lane + 1], '0')) * 1000000)::bigint
          from ${schema}.node k where k.id = l.node and k.looked_at[b.lane + 1] is not null) as silence,
       (extract(epoch from b.asleep) * 1000000)::bigint as asleep,
       (extract(epoch from b.relay) * 1000000)::bigint as took,
       0 as head, coalesce(l.token, 0) as step, 0 as position, 0 as applied, 0 as gated, 0 as skipped, 0 as filtered, 0 as parked, 0 as discarded, 0 as lost,
       false as needs_rebuild, null::bigint as failed_at, null::text as cause, false as failing,
       null::bigint as drilled_at, null::text as difference,
       (select (extract(epoch from max(u.before)) * 1000000)::bigint
          from (select p.before from ${schema}.pruned p
                union all
                select k.before from ${schema}.compacted k join ${schema}.stream s on s.no = k.stream where s.history <> 'latest') u)
           as history_from,
       0 as parked_of_history, 0 as unfilled, 0 as examined,
       false as paused, 0 as nodes, 0 as heartbeats, null::bigint as lease_length
  from ${schema}.backlog b
  left join ${schema}.lease l on l.resource = 'lane/' || b.lane
union all
select p.child, p.stream_name, p.partition, p.due - p.position + p.unresolved,
       (extract(epoch from p.age) * 1000000)::bigint, null, null, (extract(epoch from p.apply) * 1000000)::bigint,
       p.head, p.step, p.position, p.applied, p.gated, p.skipped, p.filtered, p.parked, p.discarded, p.lost,
       -- an accepted loss stays hidden until the next loss, rebuild or restore
       p.needs_rebuild and (a.loss_accepted_at is null or a.missed or a.attached_at > a.loss_accepted_at
                            or exists (select from ${schema}.incarnation i where i.began_at > a.loss_accepted_at)
                               and a.kind not in ('TRANSACTIONAL', 'STREAM', 'QUEUE')
                            or r.cause is not null and r.ended_at > a.loss_accepted_at),
       (extract(epoch from f.failed_at) * 1000000)::bigint, f.cause,
       -- a handler with a limit of attempts parks each failed event, so its owner reports an outage until a call succeeds
       -- max_attempts does not suffice: it keeps a removed limit until the handler parks an event
       case when case when a.settings ->> 'maxAttempts' <> '' and f.failed_at is not null
                      then (select true from ${schema}.problem m where m.kind = 'store_down' and m.subject = a.child limit 1) end
            then true
            -- statement_timestamp() precedes the view's clock, so a failure right after the event's publication counts
            when (p.due > p.position or p.unfilled > 0 or p.unresolved > 0) and f.failed_at > pg_catalog.statement_timestamp() - p.age
                 and (f.grace_until is null or f.grace_until <= pg_catalog.statement_timestamp())
            then f.failed_at > (select k.advanced_at from ${schema}.cursor k
                                 where k.attachment = p.attachment and k.partition = p.partition and k.step = p.step)
            else false end,
       (extract(epoch from r.ended_at) * 1000000)::bigint, r.cause, null,
       p.parked_of_history,
       -- a child that receives its history is not drained before the backfill has begun and ended (the epochs of Inclusions)
       greatest(p.unfilled, (pg_catalog.starts_with(a.epoch, 'awaiting-')
                             or pg_catalog.starts_with(a.epoch, 'backfill-history-')
                                and exists (select from ${schema}.rebuild b
                                             where b.child = a.child and b.attachment = a.no and b.state = 'FILLING'))::integer), p.examined,
       a.paused, h.nodes, h.heartbeats, h.lease_length
  from ${schema}.progress p
  join ${schema}.attachment a on a.no = p.attachment
 -- a node lists "child" if it can run the child, and "child@" if it can also run generations after the first
 -- MUST hash the id: a young node that leaves could otherwise take from the sum what the others' heartbeats add, and all would look dead
 cross join lateral (select count(*) as nodes, coalesce(sum(pg_catalog.hashint8(n.id)::bigint + n.heartbeat), 0)::bigint as heartbeats,
                            (extract(epoch from max(n.lease_length)) * 1000000)::bigint as lease_length
                       from ${schema}.node n
                      where split_part(a.child, '@', 1)
                            || case when a.generation > 0 and a.kind not in ('QUEUE', 'STREAM') then '@' else '' end
                            = any (n.children)) h
  left join ${schema}.failure f on f.attachment = p.attachment and f.partition = p.partition
  left join ${schema}.rebuild r on r.child = p.child and r.form = 'DRILL' and r.state = 'DONE' and r.ended_at > p.attached_at
