-- Lists the next existing documents that are not failing.
-- Parameters: 1 definition · 2 the previous id, or an empty text · 3 definition · 4 limit
-- Index: document_id_pkey. The subquery hides the limit, so that the planner prefers the index whatever its statistics say.
select k.id
  from ${schema}.document_id k
 where k.definition = ? and k.id > ? and k.id not in (select unnest(array(select f.id from ${schema}.document_failure f where f.definition = ?)))
 order by k.id
 limit (select ?::integer)
