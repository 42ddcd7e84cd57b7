-- Stores differences. Returns for each the number of consecutive passes that found one, and whether the last two loaded the same.
-- Parameters: 1 definition · 2 pass · 3 ids · 4 loaded digests, empty for an absent document
with stored as (
    insert into ${schema}.document_difference as f (definition, pass, id, checksum, passes)
    select ?, ?, i.id, hashtext(nullif(i.digest, '')), 1 from unnest(?::text[], ?::text[]) i (id, digest)
    on conflict (definition, id) do update
       set checksum = excluded.checksum, pass = excluded.pass,
           passes = case when (f.checksum is null) <> (excluded.checksum is null) then 1 else f.passes + (f.pass < excluded.pass)::integer end
    returning f.*
)
select s.id, s.passes,
       (select o.checksum = s.checksum from ${schema}.document_difference o where o.definition = s.definition and o.id = s.id)
  from stored s
