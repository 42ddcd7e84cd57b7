-- Parameters: 1 ids done · 2 job
update ${schema}.document_job set done = done + ?, served_at = clock_timestamp() where no = ?
