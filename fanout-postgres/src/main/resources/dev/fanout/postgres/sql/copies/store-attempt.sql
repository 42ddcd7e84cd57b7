-- Stores why an attempt to switch a handler's tables was rolled back. The pause before the next one doubles from a second up to
-- :max_pause seconds. An attempt without a cause has not shown that missing rows are back, so it keeps that one.
-- Writes: rebuild by primary key · Locks: that row
-- Returns a row if the rebuild has copies of tables, and has yet to switch.
update ${schema}.rebuild r
   set cause = case when :blocked_by::text is null and r.blocked_by = 'FEWER_ROWS' then r.cause else :cause::text end,
       blocked_by = coalesce(:blocked_by::text, nullif(r.blocked_by, 'FAILURE')),
       switch_attempts = r.switch_attempts + least(1, :max_pause::integer),
       next_switch_at = pg_catalog.clock_timestamp() + interval '1 second' * least(1 << least(r.switch_attempts, 10), :max_pause::integer)
 where r.no = :rebuild and r.state = 'FILLING' and r.tables is not null
returning r.no
