-- Stores the attempts to switch a handler's tables, and whether their copies may have fewer rows.
--
-- Nodes of the previous release keep working. They ignore the columns.

alter table ${schema}.rebuild add column previous_live_rows bigint[]; -- live_rows at the count before the last
alter table ${schema}.rebuild add column accepts_fewer_rows boolean not null default false;
alter table ${schema}.rebuild add column switch_attempts integer not null default 0; -- those that were rolled back
alter table ${schema}.rebuild add column next_switch_at timestamptz; -- no attempt begins earlier
alter table ${schema}.rebuild add column blocked_by text; -- FAILURE or FEWER_ROWS, if an attempt has stored the cause
alter table ${schema}.rebuild add column activation_pending boolean not null default false; -- no process has seen the new rows yet
