-- Stores a document's failure. The pause before a retry doubles from 5 seconds to about 20 minutes.
-- Parameters: 1 definition · 2 cause · 3 id
insert into ${schema}.document_failure as f (definition, cause, id, id_hash, attempts, failed_at, retry_at)
select ?, ?, i.id, sha256(convert_to(i.id, 'UTF8')), 1, clock_timestamp(), clock_timestamp() + interval '5 seconds'
  from (select ?::text) i (id)
on conflict (definition, id_hash) do update
   set cause = excluded.cause, attempts = f.attempts + 1, failed_at = excluded.failed_at,
       retry_at = excluded.failed_at + interval '5 seconds' * 2 ^ least(f.attempts, 8)
