-- Returns the position of the sweep, or no row while differences are expected: before the backfill, during a complete refresh or a
-- deploy. Also limits the transaction to one process and 20 s per statement.
-- Parameters: 1 definition · 2 this node's fingerprint
select s.fingerprint is not distinct from d.fingerprint as started, s.pass, s.in_query, s.after_id,
       set_config('max_parallel_workers_per_gather', '0', true),
       case when current_setting('statement_timeout')::interval not between '1 ms' and '20 s'
            then set_config('statement_timeout', '20s', true) end
  from ${schema}.document_definition d
  left join ${schema}.document_sweep s on s.definition = d.name
 where d.name = ? and d.fingerprint = ? and d.refreshed_at is not null
   and not exists (select from ${schema}.document_job j where j.definition = d.name and j.keys is null and j.state <> 'held')
