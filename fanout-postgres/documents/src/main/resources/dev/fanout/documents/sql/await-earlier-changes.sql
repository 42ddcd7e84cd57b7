-- Delays a job's hold while changes from before its last page are unfinished, because a DELETE or TRUNCATE among them needs no
-- confirmation. A change becomes a job some time after its commit, hence the minute. Returns a row if the job must wait.
-- Parameters: 1 job
update ${schema}.document_job j set not_before = clock_timestamp() + interval '100 milliseconds'
 where j.no = ?
   and (exists (select from ${schema}.document_job o
                 where o.definition = j.definition and o.confirmed and o.error is null and o.not_before <= clock_timestamp()
                   and o.requested_at < j.served_at + interval '1 minute')
        or exists (select from ${schema}.document_status s
                    where s.definition = j.definition and s.changes > 0 and s.late > clock_timestamp() - j.served_at))
returning j.no
