-- Requests a complete refresh that counts its deletions. A waiting one suffices, unless it is locked: then it is already listing its ids.
-- Parameters: 1 definition
insert into ${schema}.document_job (definition, reason)
select p.name, 'change'
  from (select ?::text) p (name)
 where not exists (select from ${schema}.document_job j
                    where j.definition = p.name and j.reason = 'change' and j.state = 'waiting' and j.keys is null and not j.confirmed
                      for share skip locked)
