-- Records that another version of the definition writes documents now, and requests the refresh that makes them uniform again.
-- A waiting refresh suffices, unless it is locked: then it is already listing its ids.
-- Parameters: 1 fingerprint · 2 declaration and fingerprint · 3 definition
with changed as (
    update ${schema}.document_definition set fingerprint = ?, declared = ?, changed_at = clock_timestamp() where name = ? returning name)
insert into ${schema}.document_job (definition, reason)
select c.name, 'definition'
  from changed c
 where not exists (select from ${schema}.document_job j
                    where j.definition = c.name and j.reason = 'definition' and j.state = 'waiting' and j.error is null
                      for share skip locked)
