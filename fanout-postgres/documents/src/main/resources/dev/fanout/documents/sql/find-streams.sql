-- Returns whether the definition's stream of changes is stored, and another stream that carries its entity type.
-- Parameters: 1 stream of changes · 2 definition · 3 definition
select exists (select from ${schema}.stream where name = ?),
       (select min(name) from ${schema}.stream where ?::text = any (entity_types) and name <> ?)
