-- Restores: detect a reloaded or copied schema, and choose incarnation numbers that a lost history has not used.

-- The current WAL timeline; null on a standby.
-- This function and timeline() also work on servers that refuse the WAL and control-file functions, as Aurora does at its default
-- wal_level. A value that the server refuses to give is 0, which no real timeline or cluster has, so it never differs from the stored
-- one.
-- Transient errors (classes 53, 57 and 58) are passed on: reporting 0 for them would look like a restore.
-- SECURITY DEFINER gives every role the same answer, even where only some roles may call the underlying functions.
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
-- The timeline changes with each promotion and each restore that was rolled forward. The cluster differs where a dump was loaded.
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

-- Identifies this copy of the schema. A dump preserves neither OID; CREATE DATABASE .. TEMPLATE preserves only the table's.
-- Restarts, VACUUM FULL, CLUSTER and pg_repack replace files and change neither.
-- PL/pgSQL keeps its plan, whereas an SQL function would be planned again for the data_stamp of each claim.
create or replace function ${schema}.origin(out database_oid oid, out database_name text, out table_oid oid)
    language plpgsql stable as $$
begin
    select d.oid, d.datname::text, '${schema}.incarnation'::pg_catalog.regclass::oid into database_oid, database_name, table_oid
      from pg_catalog.pg_database d
     where d.datname = pg_catalog.current_database();
end
$$;

-- Names this schema among all clusters. A standby has the same name, and a dump or an upgraded cluster has another.
-- External stores keep the text, so its format MUST NOT change.
create or replace function ${schema}.identify_database() returns text
language plpgsql as $$
begin
    return (select pg_catalog.format('schema %s of database %s in cluster %s #%s/%s',
                                     n.nspname, d.datname, (${schema}.timeline()).system, d.oid, n.oid)
              from pg_catalog.pg_namespace n, pg_catalog.pg_database d
             where n.oid = '${schema}'::pg_catalog.regnamespace and d.datname = pg_catalog.current_database());
end
$$;

-- Whether the schema was restored from a dump, or the database replaced by a copy, since the current incarnation began.
-- A copy under another name is a new database, not a restore, if it holds no events or its source is a template (marked as
-- one, or closed to connections). Test suites create their databases that way.
create or replace function ${schema}.is_reloaded() returns boolean
language plpgsql stable set jit = off as $$
declare
    v_stored record;
    v_actual record;
begin
    select i.database_oid, i.database_name, i.table_oid into v_stored from ${schema}.incarnation i order by i.no desc limit 1;
    select * into v_actual from ${schema}.origin();
    if v_stored.table_oid <> v_actual.table_oid then
        return true;
    elsif v_stored.database_oid = v_actual.database_oid then
        return false;
    end if;
    return v_stored.database_name = v_actual.database_name
        or (exists (select from ${schema}.event)
            and not exists (select from pg_catalog.pg_database d
                             where d.oid = v_stored.database_oid and (d.datistemplate or not d.datallowconn)));
end
$$;

-- Records that a new copy of a template is a database of its own, so that later restores of the copy are detected.
create or replace function ${schema}.adopt_copy() returns void
language sql volatile security definer set search_path = pg_catalog, pg_temp set jit = off as $$
    update ${schema}.incarnation i
       set database_oid = o.database_oid, database_name = o.database_name, written_by = default, adopted_at = clock_timestamp()
      from ${schema}.origin() o
     where i.no = (select max(n.no) from ${schema}.incarnation n)
       and i.database_oid <> o.database_oid and not ${schema}.is_reloaded()
$$;

-- Chooses the number of the next incarnation. p_seen is the highest number that the calling process has seen; p_certain says
-- that an operator reported the restore.
--
-- A restore also rolls back this table, so "highest + 1" repeats when one backup is restored twice. Only the clock survives
-- every restore, and a gate version has 15 bits for the number. The number is therefore at least 120 * (age in seconds)^(1/4),
-- where the age counts from the creation of the schema. That bound rises every 15 seconds at an age of one hour, every 3 minutes
-- at one day and every 4 hours at one year, and reaches 24,000 after 50 years.
--
-- In its first hour, a database whose rows were not reloaded counts 1, 2, 3, so that tests get predictable numbers.
create or replace function ${schema}.next_incarnation(p_seen integer, p_certain boolean) returns integer
language plpgsql volatile set jit = off as $$
declare
    v_last record;
    v_age  double precision;
    v_next integer;
begin
    select i.no, i.system, i.began_at, i.adopted_at, i.written_by <> i.xmin::text::bigint as rewritten into v_last
      from ${schema}.incarnation i order by i.no desc limit 1;
    select pg_catalog.date_part('epoch', pg_catalog.clock_timestamp() - coalesce(max(i.adopted_at), min(i.began_at))) into v_age
      from ${schema}.incarnation i;
    v_next := greatest(v_last.no, p_seen) + 1;
    if v_age > 3600 or ${schema}.is_reloaded() or v_last.system <> (${schema}.timeline()).system
       or (p_certain and (v_last.rewritten or pg_catalog.pg_postmaster_start_time() > coalesce(v_last.adopted_at, v_last.began_at)))
    then
        -- The cap leaves numbers for later restores if the server's clock is far in the future.
        v_next := greatest(v_next, least(28000, pg_catalog.floor(120 * pg_catalog.power(greatest(v_age, 0), 0.25)))::integer);
    end if;
    if v_next > 32767 then
        raise exception 'all 32767 incarnation numbers are used, and a higher one would make gate versions negative'
              using hint = 'Move the data to a new schema and rebuild the external stores.';
    end if;
    return v_next;
end
$$;

-- A value that changes whenever stored events may differ from those that a process has cached. Includes the server's start
-- time, because a restored disk snapshot shows no other sign.
-- Also changes with each erasure.
create or replace function ${schema}.data_stamp() returns text
language plpgsql stable set jit = off as $$
begin
    return (select pg_catalog.concat_ws('/', i.no, pg_catalog.date_part('epoch', i.began_at), o.database_oid, o.table_oid,
                                        pg_catalog.date_part('epoch', pg_catalog.pg_postmaster_start_time()),
                                        (select c.transactions from ${schema}.erasure_counter c where c.singleton))
              from (select n.no, n.began_at from ${schema}.incarnation n order by n.no desc limit 1) i
             cross join ${schema}.origin() o);
end
$$;
