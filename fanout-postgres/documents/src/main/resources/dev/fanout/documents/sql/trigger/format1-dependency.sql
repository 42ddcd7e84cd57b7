-- One dependency of a format 1 function. MUST NOT change: older nodes look for its hash.
        begin
${read}
        exception when syntax_error_or_access_rule_violation then
            v_keys := '{}';
            v_type := 'unreadable';
        end;
        if v_keys <> '{}' then
            if to_regnamespace('${schema}') is not null then
                v_stored := ${schema}.document_changed('${definition}', '${name}', v_keys);
            end if;
        end if;
