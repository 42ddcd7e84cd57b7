-- Locks the job that has waited longest for a step. A complete refresh does not start while another loads, nor that of a deploy
-- while nodes with different definitions take turns.
-- At most two large changes of one dependency run; further ones wait and are merged, so a parent
-- that changes faster than its documents can be loaded builds up no backlog.
-- Parameters: 1 definition · 2 seconds for which the fingerprint must have been the same
select j.no, j.state, j.lookup, j.condition, j.keys is not null as has_keys, j.force, j.confirmed
  from ${schema}.document_job j
 where j.definition = ? and j.not_before <= clock_timestamp()
   and (j.state <> 'waiting' or j.keys is not null or j.condition is not null
        or not exists (select from ${schema}.document_job r
                        where r.definition = j.definition and r.state = 'running' and r.keys is null and r.condition is null
                          and (r.confirmed or not j.confirmed or r.done < r.total))
           and not exists (select from ${schema}.document_definition d
                            where d.name = j.definition and j.reason = 'definition' and j.no > d.migration_job
                              and d.changed_at > clock_timestamp() - make_interval(secs => ?)))
   and (j.state <> 'waiting' or j.reason <> 'change' or j.keys is null
        or (select count(*) from ${schema}.document_job r
             where r.definition = j.definition and r.state = 'running' and r.reason = 'change' and r.keys is not null
               and r.lookup is not distinct from j.lookup) < 2)
 order by j.served_at
 limit 1
   for update of j skip locked
