-- Returns the database's time, and when the oldest refresh that can proceed and the oldest that needs an operator were requested, all
-- in microseconds. Leaves out the retries of failing documents, and a refresh that waits for the end of a deploy while several
-- versions of the definition are alive.
-- A killed node keeps its row and its leases for a while, so a node counts only if it owns a child's partition and has sent a
-- heartbeat during the caller's wait. The last column has the first heartbeat count that the caller has seen of each node.
-- :heartbeats is the last column of the previous call, or {}. :settled_seconds is how long that refresh waits.
with seen (heartbeats) as (select :heartbeats::jsonb)
select (extract(epoch from clock_timestamp()) * 1000000)::bigint,
       coalesce((extract(epoch from min(requested_at) filter (where state <> 'held' and error is null)) * 1000000)::bigint,
                9223372036854775807),
       coalesce((extract(epoch from min(requested_at) filter (where state = 'held' or error is not null)) * 1000000)::bigint,
                9223372036854775807),
       ((select coalesce(jsonb_object_agg(n.id, n.heartbeat), '{}') from ${schema}.node n) || (select heartbeats from seen))::text
  from ${schema}.document_refreshes r
 where definition = :definition and reason <> 'retry' and (reason <> 'backfill' or :with_backfill)
   and not (reason = 'definition' and state = 'waiting' and error is null
            and exists (select from ${schema}.document_definition d
                          join ${schema}.node n on d.name || '.resolver' = any (n.children)
                         where d.name = r.definition and r.refresh > d.migration_job
                           and d.changed_at > clock_timestamp() - make_interval(secs => :settled_seconds)
                           and exists (select from ${schema}.lease l where l.node = n.id and l.resource ^@ 'child/')
                           and n.heartbeat > (select (heartbeats ->> n.id::text)::bigint from seen)
                           and d.nodes ->> n.id::text <> :declaration))
