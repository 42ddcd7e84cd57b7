-- Deletes up to 10,000 schedules whose last reservation ended over a minute ago.
-- Parameters: none
-- Writes: rate_schedule (a row for each limited child or instance in use; full scan) · Locks: those rows, skipping locked ones
delete from ${schema}.rate_schedule
 where ctid = any (array(
       select s.ctid from ${schema}.rate_schedule s
        where s.reserved_at + (s.starts_in + s.length + 60) * interval '1 second' < pg_catalog.clock_timestamp()
        limit 10000 for update skip locked))
