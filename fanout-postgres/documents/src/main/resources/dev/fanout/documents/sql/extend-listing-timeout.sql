-- Raises statement_timeout to ten minutes for this transaction if the job's previous listing exceeded it.
-- Parameters: 1 job
select set_config('statement_timeout', '10min', true)
  from ${schema}.document_job
 where no = ? and error like '%(SQLSTATE 57014)' and current_setting('statement_timeout')::interval between '1 ms' and '10 min'
