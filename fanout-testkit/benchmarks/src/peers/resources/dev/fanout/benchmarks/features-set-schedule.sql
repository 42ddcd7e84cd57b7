-- Sets the due time of one schedule.
-- Parameters: 1 due time
update schedule set due_at = ? where name = 's1'
