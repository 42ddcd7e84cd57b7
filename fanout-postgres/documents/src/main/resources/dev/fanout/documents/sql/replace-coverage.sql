-- Keeps the coverage unbroken when triggers are replaced by wider ones. Does nothing if it was already broken.
-- Parameters: 1 old entries · 2 new entries · 3 definition
-- Locks: the caller holds the definition's row
update ${schema}.document_definition d
   set coverage = array(select unnest(d.coverage) except select unnest(p.removed) union select unnest(p.added) order by 1)
  from (select ?::text[], ?::text[]) p (removed, added)
 where d.name = ? and d.coverage @> p.removed
