-- Restore detection on servers that refuse the WAL and control-file functions, as Aurora does at its default wal_level.
-- A value that the server refuses to give is 0, which no real timeline or cluster has, so it never differs from the stored one.
-- Transient errors (classes 53, 57 and 58) are passed on: reporting 0 for them would look like a restore.
-- SECURITY DEFINER gives every role the same answer, even where only some roles may call the underlying functions.
-- A fresh install runs this file in place of V1's definition of timeline(), so it must depend on no other object.

-- The current WAL timeline; null on a standby.
create or replace function ${schema}.wal_timeline() returns integer
    language plpgsql volatile security definer set search_path = pg_catalog, pg_temp as $$
begin
    if pg_is_in_recovery() then
        return null;
    end if;
    return ('x' || substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8))::bit(32)::integer;
exception
    when insufficient_resources or operator_intervention or system_error then raise;
    when others then return 0;
end
$$;

-- The cluster's system identifier and the current WAL timeline.
create or replace function ${schema}.timeline(out system bigint, out timeline integer)
    language plpgsql volatile security definer set search_path = pg_catalog, pg_temp as $$
begin
    begin
        system := (select c.system_identifier from pg_control_system() c);
    exception
        when insufficient_resources or operator_intervention or system_error then raise;
        when others then system := 0;
    end;
    timeline := ${schema}.wal_timeline();
end
$$;

-- For databases whose default privileges withhold EXECUTE. Calling it still requires USAGE on the schema.
grant execute on function ${schema}.wal_timeline to public;
