-- Returns each id of a lookup once.
-- Parameters: those of the lookup
select distinct id from (${ids}) found order by 1
