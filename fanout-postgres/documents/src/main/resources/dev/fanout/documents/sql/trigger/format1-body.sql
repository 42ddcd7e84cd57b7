-- The body of a format 1 function. MUST NOT change: older nodes look for its hash.
declare
    v_keys text[];
    v_pairs text[];
    v_type text;
    v_stored boolean;
begin
    if tg_op = 'TRUNCATE' then
        v_type := 'all';
    else
${dependencies}    end if;
    if v_type is not null then
        if to_regnamespace('${schema}') is not null then
            perform ${schema}.document_changed('${definition}', v_type, '{}');
        end if;
    end if;
    return null;
end
