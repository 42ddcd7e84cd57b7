-- The milliseconds between the oldest and the newest event that are stored.
select (extract(epoch from max(occurred_at) - min(occurred_at)) * 1000)::bigint from fanout.event
