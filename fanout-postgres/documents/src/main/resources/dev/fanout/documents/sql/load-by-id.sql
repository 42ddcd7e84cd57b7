-- load-by-filter.sql with one evaluation per id. PostgreSQL carries an equality across a join into a grouped subquery, but not = any.
-- Parameters: an array per id column
select l.* from unnest(${arrays}) fanout_ids (${names}), lateral (${load}) l
