-- Reads, in one snapshot: all nodes, all leases ever taken, the head of every non-empty partition, all streams, all
--   attached children, the incarnation, the partitions with requeue or discard requests, and the running rebuilds, so
--   that a partition's owner knows at once whether to backfill it.
-- Also reads the children with a pending rebuild request, and the stamp of the rate limits.
-- Repartitioned streams add the sizes of their sealed partition sets, and the barriers of their attachments. Including streams add
-- their sources.
-- The row kinds share columns regardless of their names: a node has its lease length in `target`, in milliseconds, and
-- a lease has in `flag` whether another process ended its ownership. A change is a former name, with the current one in
-- `epoch`, or a child whose kind has changed, with `flag` set.
-- Parameters: none
-- Reads: node, lease, stream, attachment, rebuild, rebuild_request, incarnation, erasure_counter, rate_limit, event_discard (all small); log, one backward probe of
--   the primary key per partition; parked_entity by parked_entity_wish, one probe per partition with requests; queue_behind by
--   queue_behind_asked, which holds only instances that are catching up · Locks: nothing
-- MUST be one statement, so that a lease is never seen without its node, nor an attachment without the tokens raised
-- with it. A lease with token 0 was never taken.
select 'node' as kind, n.id as no, n.heartbeat as value, n.name, n.children, 0 as partition, null as epoch,
       (extract(epoch from n.lease_length) * 1000)::integer as target, false as flag
  from ${schema}.node n
union all
select 'lease', l.node, l.token, l.resource, null, 0, null, null, l.ended and l.node is not null
  from ${schema}.lease l
 where l.token > 0
union all
select 'head', s.no, h.position + 1, null, null, p.partition, null, null, false
  from ${schema}.stream s
 cross join lateral (select ${schema}.span(0, s.partitions)::integer as partition) p
 cross join lateral (select g.position from ${schema}.log g
                      where g.stream = s.no and g.partition = p.partition
                      order by g.position desc limit 1) h
union all
(select 'stream', s.no, (extract(epoch from s.retention) * 1000000)::bigint, s.name, s.entity_types, s.partitions, s.partitioner, s.lane, false
  from ${schema}.stream s
 order by s.no)
union all
(select 'child', a.no, (extract(epoch from a.delay) * 1000000)::bigint, a.child, array[a.kind], a.stream, a.epoch, a.target, a.paused
  from ${schema}.attachment a
 where a.detached_at is null
 order by a.no)
union all
select 'generation', a.no, null, null, null, a.generation, null, null, false
  from ${schema}.attachment a
 where a.generation > 0
union all
select 'change', a.no, null, a.child, null, 0, a.declared ->> 'renamedTo', null, a.declared ->> 'kindChanged' is not null
  from ${schema}.attachment a
 where coalesce(a.declared ->> 'renamedTo', a.declared ->> 'kindChanged') is not null
union all
select 'sealed', s.no, null, null, s.sealed_sets::text[], 0, null, null, false
  from ${schema}.stream s
 where s.sealed_sets <> '{}'
union all
select 'sources', s.no, null, null, s.sources::text[], 0, null, null, false
  from ${schema}.stream s
 where s.sources <> '{}'
union all
select 'barrier', a.no, null, null, null, a.reading_set, null, null, false
  from ${schema}.stream s
  join ${schema}.attachment a on a.stream = s.no
 where s.sealed_sets <> '{}' and a.reading_set < pg_catalog.cardinality(s.sealed_sets) and a.detached_at is null
union all
select 'rebuild', r.no, r.last_entity, r.child, array[r.form, r.state], r.generation, null, r.attachment, r.effects
  from ${schema}.rebuild r
 where r.ended_at is null
   and (r.state = 'DROPPING' or exists (select from ${schema}.attachment a where a.no = r.attachment and a.detached_at is null))
union all
select 'requested', null, null, q.child, null, 0, null, null, false
  from ${schema}.rebuild_request q
 where not q.answered and q.expires_at > pg_catalog.clock_timestamp()
union all
select 'incarnation', i.no, (select c.transactions from ${schema}.erasure_counter c where c.singleton), null, null, 0,
       (${include:emptied-at}), null,
       (i.system, i.timeline) <> (t.system, t.timeline) or ${schema}.is_reloaded()
  from (select n.no, n.system, n.timeline from ${schema}.incarnation n order by n.no desc limit 1) i
 cross join ${schema}.timeline() t
union all
select 'rates', null, (${include:rate-limit-stamp}), null, null, 0, null, null, false
union all
select 'asked', b.attachment, null, null, null, b.partition, null, null, false
  from ((with recursive asked (attachment, partition) as (
             (select p.attachment, p.partition from ${schema}.parked_entity p where p.wish is not null order by 1, 2 limit 1)
             union all
             select n.attachment, n.partition
               from asked k
              cross join lateral (select p.attachment, p.partition from ${schema}.parked_entity p
                                   where p.wish is not null and (p.attachment, p.partition) > (k.attachment, k.partition)
                                   order by 1, 2 limit 1) n)
         select attachment, partition from asked)
        union
        select d.attachment, d.partition from ${schema}.event_discard d
         where not d.accepted and d.epoch = (select a.epoch from ${schema}.attachment a where a.no = d.attachment)
        union
        select distinct k.attachment, k.partition from ${schema}.queue_behind k where k.state = 'CATCHING_UP') b
