-- Returns how many existing documents a pass has found absent, the number of all documents, and whether deletions are held.
-- Parameters: 1 pass · 2 definition
select (select count(*) from ${schema}.document_difference f
         where f.definition = d.name and f.checksum is null and f.pass = ?
           and (select true from ${schema}.document_id k where k.definition = f.definition and k.id = f.id)),
       d.documents, exists (select from ${schema}.document_held_ids(d.name))
  from ${schema}.document_definition d
 where d.name = ?
