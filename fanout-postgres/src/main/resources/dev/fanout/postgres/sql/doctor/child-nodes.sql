-- Lists each attached child that is not paused, with each node that can run it, or once with a null node.
-- recent: the node joined, or its relay polled, within its lease length. Other nodes show life only by a rising heartbeat.
-- Parameters: none
-- Reads: attachment, node (both small) · Locks: nothing · Index: none needed
select pg_catalog.split_part(a.child, '@', 1) as child, a.child as attachment, n.id as node, n.heartbeat,
       extract(epoch from n.lease_length) as lease_seconds,
       greatest(n.joined_at, (select max(t) from pg_catalog.unnest(n.looked_at) t)) > pg_catalog.clock_timestamp() - n.lease_length as recent
  from ${schema}.attachment a
  -- The same match as in read-lag.sql.
  left join ${schema}.node n
    on pg_catalog.split_part(a.child, '@', 1) || case when a.generation > 0 and a.kind not in ('QUEUE', 'STREAM') then '@' else '' end
       = any (n.children)
 where a.detached_at is null and not a.paused
 order by a.child, n.id
