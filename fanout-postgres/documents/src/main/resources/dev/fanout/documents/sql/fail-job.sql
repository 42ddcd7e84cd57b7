-- Parameters: 1 cause · 2 job
update ${schema}.document_job
   set error = ?, served_at = clock_timestamp(), not_before = clock_timestamp() + interval '30 seconds'
 where no = ?
