-- Parameters: 1 job
select unnest(keys) from ${schema}.document_job where no = ?
