-- Starts the first pass of a version of the definition, whose ids may have another type.
-- Parameters: 1 definition · 2 fingerprint
with p (definition, fingerprint) as (select ?::text, ?::text),
cleared as (delete from ${schema}.document_difference f using p where f.definition = p.definition)
insert into ${schema}.document_sweep as s (definition, fingerprint)
select * from p
on conflict (definition) do update
   set fingerprint = excluded.fingerprint, pass = s.pass + 1, in_query = false, after_id = null, unstable_pass = null, error = null
