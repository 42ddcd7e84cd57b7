-- Creates the triggers of a partitioned or inherited table. Statement triggers would miss a write that names a partition or a parent.
drop trigger if exists ${name}_insert on ${table};
drop trigger if exists ${name}_update on ${table};
drop trigger if exists ${name}_delete on ${table};
create or replace trigger ${name}_row after insert or update or delete on ${table}
    for each row execute function ${function};
create or replace trigger ${name}_truncate after truncate on ${table}
    for each statement execute function ${function};
