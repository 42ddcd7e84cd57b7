-- Returns those of the ids that are held, whether a changed query waits for its count, the deletions since that change, the number
-- of documents, and whether a large or postponed change is unfinished, of which a small batch may be the rest.
-- Parameters: 1 ids · 2 definition
select array(select unnest(?::text[]) intersect select h.id from ${schema}.document_held_ids(d.name) h (id)) as held,
       exists (select from ${schema}.document_job j
                where j.definition = d.name and j.reason = 'definition' and j.state <> 'held' and not j.confirmed),
       d.unverified_deletions, d.documents,
       exists (select from ${schema}.document_job j where j.definition = d.name and j.reason = 'change')
  from ${schema}.document_definition d
 where d.name = ?
