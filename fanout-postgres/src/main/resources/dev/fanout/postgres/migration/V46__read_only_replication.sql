-- fanout: logical replication also works into a database whose transactions are read-only by default. No table is scanned or rewritten.

-- Replicated rows leave the sequences behind again, also on a server that has passed the check, as before a move back.
-- A value that another server has recorded proves nothing, and needs no reset.
-- setval fails in a read-only transaction, which would stop the replication. The worker's next transaction can write instead.
create function ${schema}.reset_sequence_check() returns trigger
language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
begin
    if pg_sequence_last_value('${schema}.sequence_check') = ${schema}.server_stamp() then
        if current_setting('transaction_read_only')::boolean then
            perform set_config('default_transaction_read_only', 'off', false);
        else
            perform setval('${schema}.sequence_check', 1);
        end if;
    end if;
    return null;
end
$$;
grant execute on function ${schema}.reset_sequence_check to public;

-- frontier changes whenever events flow, so appends do not pay for the trigger.
create or replace trigger expire_sequence_check after insert on ${schema}.frontier
    for each row when (pg_catalog.current_setting('session_replication_role') = 'replica')
    execute function ${schema}.reset_sequence_check();
alter table ${schema}.frontier enable always trigger expire_sequence_check;

-- A relay's node also writes before or after each change of frontier, which gives the worker its second transaction.
create trigger expire_sequence_check after insert or update or delete on ${schema}.node
    for each row when (pg_catalog.current_setting('session_replication_role') = 'replica')
    execute function ${schema}.reset_sequence_check();
alter table ${schema}.node enable always trigger expire_sequence_check;

-- The former function may belong to another role, so it cannot be replaced.
do $$
begin
    drop function ${schema}.expire_sequence_check();
exception when insufficient_privilege then
    null;
end
$$;
