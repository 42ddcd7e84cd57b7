-- Returns no row, but the columns and parameters of a FROM item.
-- Parameters: those of the item
select * from ${from} d limit 0
