-- Returns how many of a job's deferred deletions still exist as documents, and the number of all documents.
-- Parameters: 1 job · 2 definition
select (select count(*) from ${schema}.document_page p
         cross join lateral unnest(p.ids) i (id)
          join ${schema}.document_id k on k.definition = d.name and k.id = i.id
         where p.job = ?), d.documents
  from ${schema}.document_definition d
 where d.name = ?
