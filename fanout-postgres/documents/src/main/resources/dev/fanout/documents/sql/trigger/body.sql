-- The body of the trigger function.
--
-- The usual write MUST stay outside of exception blocks. It would take a subtransaction id per call, and more than 64 in a transaction
-- slow down the snapshots of all sessions. The function therefore checks first that the write will succeed. LOCK TABLE needs no
-- transaction id, and keeps the table from being dropped before the insert. The check never calls document_changed, because the triggers
-- have no arguments. Preparing the call proves that it and its helper exist and may be executed, and costs less than a lookup by name.
-- document_changed checks the right to insert.
--
-- If the check fails, the schema may be older than the change table, so the function still tries. document_trigger_fault reports an
-- owner that cannot record, and check-access.sql requests the refresh.
#variable_conflict use_column
declare
    ${variables}
    v_found text[];
    v_type text;
    v_ready boolean;
begin
${reads}
    if ${unchanged} and v_type is null then
        return null;
    end if;
    begin
        lock table only ${schema}.document_change in row exclusive mode;
        v_ready := tg_nargs = 0 or ${schema}.document_changed(${schema}.document_wake_key('')::text, null, null);
    exception when syntax_error_or_access_rule_violation or invalid_schema_name then
        v_ready := false;
    end;
    if v_ready then
${record}
        return null;
    end if;
    begin
${record}
    exception when syntax_error_or_access_rule_violation or invalid_schema_name then
        null;
    end;
    return null;
end
