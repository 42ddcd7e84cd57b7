-- Refuses an owner that could not record changes. Reads the catalogs, so that an absent, empty or inaccessible schema is no error.
do $$
begin
    if exists (select from pg_catalog.pg_class c
                where c.relnamespace = to_regnamespace('${schema}') and c.relname = 'outbox'
                  and not (has_schema_privilege(c.relnamespace, 'usage') and has_table_privilege(c.oid, 'insert'))) then
        raise insufficient_privilege using message = 'role ' || current_user
            || ' cannot own the triggers of documents ${definition}: make it a member of the appender role of fanout';
    end if;
end
$$;
