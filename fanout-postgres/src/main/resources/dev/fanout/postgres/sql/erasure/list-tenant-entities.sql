-- Lists a page of a tenant's entities.
-- Parameters: 1 tenant · 2 type and 3 id to start after (empty: from the first) · 4 limit
-- Reads: entity by a range of its unique key · Locks: nothing
select e.type, e.id
  from ${schema}.entity e
 where e.tenant = ? and (e.type, e.id) > (?, ?)
 order by e.type, e.id
 limit ?
