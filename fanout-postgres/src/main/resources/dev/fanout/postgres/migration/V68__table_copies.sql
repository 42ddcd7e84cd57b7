-- Stores the state of a blue/green rebuild that fills copies of a handler's tables.
--
-- Nodes of the previous release keep working. They ignore the columns, and cannot write to a generation of such a handler.

alter table ${schema}.rebuild add column tables text[]; -- as the handler declares them; null until their copies exist
alter table ${schema}.rebuild add column tables_digest text; -- of their columns and constraints when they were copied
alter table ${schema}.rebuild add column live_rows bigint[]; -- for each table
alter table ${schema}.rebuild add column copy_rows bigint[];
alter table ${schema}.rebuild add column first_counted_at timestamptz; -- rows are counted once the backfill has ended
alter table ${schema}.rebuild add column last_counted_at timestamptz;
alter table ${schema}.rebuild add column activated boolean not null default false; -- the copies are no longer needed

-- Not among the options, because a node of the previous release cannot read a request with an unknown one.
alter table ${schema}.rebuild_request add column in_place boolean not null default false;
