-- Parameters: 1 job
with finished as (delete from ${schema}.document_job where no = ? returning definition, keys, condition)
update ${schema}.document_definition d set refreshed_at = clock_timestamp()
  from finished f
 where d.name = f.definition and f.keys is null and f.condition is null
