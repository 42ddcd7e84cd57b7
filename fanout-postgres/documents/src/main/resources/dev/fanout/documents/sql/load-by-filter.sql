-- Returns id, tenant and document, from one evaluation of the query. OFFSET keeps the planner from computing a document once per use.
-- Parameters: an array per id column; for several composite ids, those arrays twice
select ${id} collate pg_catalog."default" as id, ${tenant}::text collate pg_catalog."default" as tenant, ${document}::jsonb as document
  from ${from} d
 where ${condition}
offset 0
