-- Parameters: 1 definition
select documents, changes, (extract(epoch from late) * 1000)::bigint, backfilled, refreshes, refresh_done, refresh_total,
       held_deletions, failing
  from ${schema}.document_status
 where definition = ?
