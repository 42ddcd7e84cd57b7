-- Starts the next pass, and removes the differences that this one has not found again.
-- Parameters: 1 definition · 2 pass
with p (definition, pass) as (select ?::text, ?::bigint),
expired as (delete from ${schema}.document_difference f using p where f.definition = p.definition and f.pass < p.pass)
update ${schema}.document_sweep s
   set pass = s.pass + 1, in_query = false, after_id = null, suspects = '{}', error = null, swept_at = clock_timestamp()
  from p
 where s.definition = p.definition and s.pass = p.pass
