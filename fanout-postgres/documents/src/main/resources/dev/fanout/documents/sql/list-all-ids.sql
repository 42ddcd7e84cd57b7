-- Returns the ids that the query returns, and then those of the other existing documents.
-- Parameters: 1 definition
with present as materialized (${ids})
select id from present
union all
(select id from ${schema}.document_id where definition = ? except select id from present)
