-- Returns the database's time, and when the oldest refresh that can proceed and the oldest that needs an operator were requested, all
-- in microseconds. Leaves out the retries of failing documents.
-- Parameters: 1 definition · 2 whether the backfill counts
select (extract(epoch from clock_timestamp()) * 1000000)::bigint,
       coalesce((extract(epoch from min(requested_at) filter (where state <> 'held' and error is null)) * 1000000)::bigint,
                9223372036854775807),
       coalesce((extract(epoch from min(requested_at) filter (where state = 'held' or error is not null)) * 1000000)::bigint,
                9223372036854775807)
  from ${schema}.document_refreshes
 where definition = ? and reason <> 'retry' and (reason <> 'backfill' or ?)
