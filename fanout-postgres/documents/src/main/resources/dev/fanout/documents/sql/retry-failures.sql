-- Turns the failures that are due into a job, unless the previous one is unfinished.
-- Parameters: 1 definition
insert into ${schema}.document_job (definition, reason, keys, confirmed)
select f.definition, 'retry', array_agg(f.id), true
  from (select definition, id from ${schema}.document_failure
         where definition = ? and retry_at <= clock_timestamp() order by retry_at limit 1000) f
 where not exists (select from ${schema}.document_job j where j.definition = f.definition and j.reason = 'retry')
 group by f.definition
