-- Requests one complete refresh if changes may have gone unnoticed since the last call, and the backfill on the first call.
--
-- An entry of read-coverage.sql that is gone always means a gap. A new one does unless it is an empty partition or a partition's copy of
-- a trigger. While a trigger is faulty the gap is still open, so its refresh waits for the repair.
-- Parameters: 1 whether a migration may have changed the documents · 2 definition · those of read-coverage.sql
-- Locks: the caller holds the definition's row
with d as (
    select k.name, k.coverage, p.migrated
      from (select ?::boolean) p (migrated), ${schema}.document_definition k
     where k.name = ?
       and (p.migrated or k.coverage is null
            or not exists (select from ${schema}.document_problems f where f.definition = k.name and f.kind = 'document_trigger'))
), entry as (
    ${coverage}
), missed as (
    delete from ${schema}.document_missed m using d where m.definition = d.name returning 1
), current as (
    select array(select token from entry order by 1) as coverage
), stored as (
    update ${schema}.document_definition u set coverage = c.coverage
      from d, current c
     where u.name = d.name and u.coverage is distinct from c.coverage
)
insert into ${schema}.document_job (definition, reason, migrated)
select d.name, case when d.coverage is null then 'backfill' when d.migrated then 'definition' else 'missed' end, d.migrated
  from d, current c
 where d.migrated or d.coverage is null or not d.coverage <@ c.coverage or exists (select from missed)
    or exists (select from entry e
                where case when e.token = any (d.coverage) then false
                           else e.gap_if_new or pg_catalog.pg_relation_size(e.partition) > 0 end)
