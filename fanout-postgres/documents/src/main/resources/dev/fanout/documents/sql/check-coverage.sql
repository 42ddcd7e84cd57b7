-- Requests a complete refresh if changes may have gone unnoticed since the last call, and the backfill on the first call.
--
-- The coverage lists what notices changes: triggers and their functions, partitions, and the cursors of the children that resolve.
-- A catalog row's xmin changes when a trigger is disabled, even for a moment. A partition's file changes when it is truncated. An entry
-- that is gone always means a gap. A new one does unless it is an empty partition or a partition's copy of a trigger.
-- Parameters: 1 definition · 2 children
-- Locks: the caller holds the definition's row
with recursive d as (select * from ${schema}.document_definition where name = ?),
source as (
    select c.oid as relation, f.oid as function, f.xmin::text as version
      from ${schema}.document_source s
      join d on d.name = s.definition
      join pg_catalog.pg_namespace n on n.nspname = s.schema_name
      join pg_catalog.pg_class c on c.relnamespace = n.oid and c.relname = s.table_name
      left join pg_catalog.pg_proc f on f.pronamespace = n.oid and f.proname = s.function_name and f.pronargs = 0
), part (oid) as (
    select i.inhrelid from pg_catalog.pg_inherits i join source s on s.relation = i.inhparent
    union
    select i.inhrelid from pg_catalog.pg_inherits i join part p on p.oid = i.inhparent
), entry (token, gap_if_new, partition) as (
    select concat_ws(':', 'function', s.function, s.version), true, null::oid from source s
    union all
    select concat_ws(':', 'trigger', t.oid, t.xmin), t.tgparentid = 0, null from source s join pg_catalog.pg_trigger t on t.tgfoid = s.function
    union all
    select concat_ws(':', 'partition', c.oid, c.relfilenode), false, c.oid from part p join pg_catalog.pg_class c on c.oid = p.oid
    union all
    select concat_ws(':', 'child', c.token), true, null from unnest(?::text[]) c (token)
), missed as (
    delete from ${schema}.document_missed m using d where m.definition = d.name returning 1
), current as (
    select array(select token from entry order by 1) as coverage
), stored as (
    update ${schema}.document_definition u set coverage = c.coverage
      from d, current c
     where u.name = d.name and u.coverage is distinct from c.coverage
)
insert into ${schema}.document_job (definition, reason)
select d.name, case when d.coverage is null then 'backfill' else 'missed' end
  from d, current c
 where d.coverage is null or not d.coverage <@ c.coverage or exists (select from missed)
    or exists (select from entry e
                where case when e.token = any (d.coverage) then false
                           else e.gap_if_new or pg_catalog.pg_relation_size(e.partition) > 0 end)
