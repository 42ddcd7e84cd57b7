-- Returns the documents whose stored and loaded digests differ. Leaves out failing and erased documents, and held deletions.
-- The FULL join rules out a nested loop.
-- Parameters: those of the digests, and then: definition · ids · definition
-- Locks: none
select c.id, c.stored, c.loaded
  from (select s.id, s.digest || s.tenant as stored, l.loaded, s.failing, s.tenant is not null and s.digest is null as erased
          from (${digests}) l (id, loaded)
          full join ${schema}.document_state(?, ?::text[]) s on s.id = l.id
        offset 0) c
 where c.stored is distinct from c.loaded and not c.failing and not c.erased
   and (c.loaded is not null or c.id not in (select unnest(array(select ${schema}.document_held_ids(?)))))
