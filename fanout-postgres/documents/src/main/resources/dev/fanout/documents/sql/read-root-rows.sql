-- Returns those of the ids that have a row in a table.
-- Format arguments: 1 the id as text · 2 table · 3 key columns · 4 an array parameter per column
select %s from %s where (%s) in (select * from unnest(%s))
