-- Reads one key of the changed rows into a variable.
--
-- The comparison fails after a column was renamed or dropped. In a row trigger it also fails after a type has changed, for as long as
-- the session keeps its plans. The handler then takes the keys of all written rows, with fresh plans. If it cannot read the key
-- either, it requests a refresh.
    begin
${compare}
    exception when others then
        begin
            if tg_op <> 'INSERT' then
                execute ${old_query} into ${keys} using old;
            end if;
            if tg_op <> 'DELETE' then
                execute ${new_query} into v_found using new;
                ${keys} := array(select distinct unnest(${keys} || v_found));
            end if;
        exception when others then
            v_type := 'unreadable';
        end;
    end;
