-- Creates the triggers of a plain table. A WHEN clause or a column list would keep migrations from changing those columns.
drop trigger if exists ${name}_row on ${table};
create or replace trigger ${name}_insert after insert on ${table}
    referencing new table as fanout_new for each statement execute function ${function};
create or replace trigger ${name}_update after update on ${table}
    referencing old table as fanout_old new table as fanout_new for each statement execute function ${function};
create or replace trigger ${name}_delete after delete on ${table}
    referencing old table as fanout_old for each statement execute function ${function};
create or replace trigger ${name}_truncate after truncate on ${table}
    for each statement execute function ${function};
