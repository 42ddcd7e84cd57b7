-- Checks the rights and policies of a FROM item without reading a row.
-- Parameters: those of the item
select * from ${from} d limit 0
