-- Lists a definition's failing documents, most recent first.
-- Parameters: 1 definition · 2 limit
-- Reads: the view document_failures · Locks: nothing
select f.id, f.cause, f.attempts, (extract(epoch from f.failed_at) * 1000000)::bigint as failed_at,
       (extract(epoch from f.retry_at) * 1000000)::bigint as retry_at
  from ${schema}.document_failures f
 where f.definition = ?
 order by f.failed_at desc, f.id
 limit ?
