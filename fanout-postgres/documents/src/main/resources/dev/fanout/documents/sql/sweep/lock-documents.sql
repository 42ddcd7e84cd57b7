-- Returns digest and tenant of the documents that exist, or 'erased'. The lock keeps a repair from undoing a concurrent erasure.
-- Parameters: 1 definition · 2 ids · 3 definition
-- Locks: the entities' rows by (tenant, id); the caller holds the definition's row
select s.id, coalesce((e.state #>> '{}') || s.tenant, 'erased')
  from (select * from ${schema}.document_state(?, ?::text[]) d order by d.tenant collate "C", d.id collate "C" offset 0) s
 cross join lateral (select n.state from ${schema}.entity n where n.tenant = s.tenant and n.type = ? and n.id = s.id for no key update) e
