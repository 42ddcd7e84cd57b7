-- Reads up to 1,000 reported problems that have not expired, errors first.
-- Adds a warning for each index that the deletion of expired entities waits for.
-- Adds an error for emptied tables. Without an incarnation, a node recovers or reports the problem itself.
-- Parameters: none
-- Reads: problem, attachment (small); expired_entity, one row; emptied-tables.sql · Locks: nothing
select p.kind, p.subject, p.severity, p.cause, p.remedy, p.child, p.details ->> 'remedy' as template,
       p.severity = 'WARNING' and p.details @> '{"advice": true}' as advice
  from ${schema}.problem p
 where p.expires_at > pg_catalog.clock_timestamp()
   -- read-lag.sql shows the report of an outage as a current failure, from which the problem with its cause is derived.
   and (p.kind, p.cause) <> ('store_down', 'every call fails')
   and not (p.kind = 'late_start'
            and exists (select from ${schema}.attachment a where a.child = p.subject and a.start_accepted_at > a.attached_at))
union all
select 'history_not_pruned', u.name, 'WARNING',
       'the entities of expired events without an id are not deleted, because table ' || u.name || ' was too large to index in the upgrade',
       pg_catalog.format('Run as the schema''s owner, one at a time: drop index concurrently if exists %1$s.%2$s_reference;'
           ' create index concurrently %2$s_reference on %1$s.%2$s (entity_no) where tenant is not null', '${schema}', u.name),
       null, null, false
  from (${include:unindexed-references} offset 0) u
 -- The reference to u keeps this from reading dead rows while all indexes exist.
 where exists (select from ${schema}.expired_entity where u.name is not null offset 0)
union all
select 'tables_emptied', '${name}', 'ERROR',
       'schema ${name} has lost the rows of ' || string_agg(e.name, ', ' order by e.name) || ', but other tables still hold data',
       'Restore the database from a backup. In a test, empty all tables of the schema together.', null, null, false
  from (${include:emptied-tables}) e
having not bool_or(e.name = 'incarnation')
 order by severity, advice nulls first, kind, subject
 limit 1000
