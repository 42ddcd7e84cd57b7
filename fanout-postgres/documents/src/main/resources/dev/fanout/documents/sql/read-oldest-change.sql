-- Returns the database's time, and when the oldest unfinished large change was recorded, both in microseconds.
-- Parameters: 1 definition
select (extract(epoch from clock_timestamp()) * 1000000)::bigint,
       coalesce((extract(epoch from min(requested_at)) * 1000000)::bigint, 9223372036854775807)
  from ${schema}.document_refreshes
 where definition = ? and reason = 'change'
