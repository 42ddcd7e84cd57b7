-- Ends the open ranges of record-predecessors.sql at the current end of the log, once the previous owner has stopped delivering.
-- Deletes and inserts, because the runner role may not update the table.
-- Parameters: 1 row limit
-- Reads: attachment, lease; log, one backward probe per row · Writes: predecessor (usually empty) · Locks: those rows
with closed as (
    delete from ${schema}.predecessor
     where ctid = any (array(
           select p.ctid from ${schema}.predecessor p
             join ${schema}.attachment a on a.no = p.attachment
            where p.until = 9223372036854775807 and not ${include:has-revoked-owner}
            limit ?))
    returning attachment, partition, before
)
insert into ${schema}.predecessor (attachment, partition, before, until)
select p.attachment, p.partition, p.before, ${include:log-end}
  from closed p
  join ${schema}.attachment a on a.no = p.attachment
