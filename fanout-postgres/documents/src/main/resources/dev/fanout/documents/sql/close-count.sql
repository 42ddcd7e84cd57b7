-- Lets the count of a complete refresh replace all earlier holds, and resumes the changes that waited for it.
-- Parameters: 1 definition · 2 job
-- Locks: the caller holds the job's and the definition's rows; skips a job that an operator is confirming or cancelling
with p (definition, job) as (select ?::text, ?::bigint),
replaced as (
    delete from ${schema}.document_job
     where no in (select j.no from ${schema}.document_job j, p
                   where j.definition = p.definition and j.no <> p.job and j.state = 'held' for update of j skip locked)
), resumed as (
    update ${schema}.document_job j set not_before = '-infinity'
      from p
     where j.definition = p.definition and j.state = 'waiting' and j.error is null and j.not_before > clock_timestamp()
)
update ${schema}.document_definition d set cancelled_deletions = null, unverified_deletions = 0 from p where d.name = p.definition
