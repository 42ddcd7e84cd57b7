-- fanout: held deletions and the conditions of refreshes.

-- The refresher locks a job before its definition, so this script does too.
alter table ${schema}.document_job
    add column condition_author text; -- the role that stored the condition; null if it is older than this column

alter table ${schema}.document_definition
    add column cancelled_deletions  text[], -- the ids that cancelled refreshes held; protected until a refresh counts them again
    add column unverified_deletions bigint not null default 0, -- deletions under a changed query that no refresh has counted yet
    add column id_query             text,   -- a query of all ids that ends in a WHERE clause
    add column id_query_path        text,   -- its search_path
    add column id_query_author      text,   -- the role that stored both
    add column id_query_fingerprint text;   -- the version of the definition that they belong to

-- Records who stores SQL. Every runner can write both tables, but can name only a role whose privileges it has.
create function ${schema}.document_record_author() returns trigger
language plpgsql set search_path = pg_catalog, pg_temp as $$
begin
    if tg_table_name = 'document_job' then
        if pg_has_role(to_regrole(quote_ident(new.condition_author)), 'usage') is not true then
            new.condition_author := current_user;
        end if;
    elsif pg_has_role(to_regrole(quote_ident(new.id_query_author)), 'usage') is not true then
        new.id_query := null;
    end if;
    return new;
end
$$;

grant execute on function ${schema}.document_record_author to public;

create trigger record_author before insert or update of definition, condition, condition_author on ${schema}.document_job
    for each row when (new.condition is not null) execute function ${schema}.document_record_author();
create trigger record_author before insert or update of name, id_query, id_query_path, id_query_author on ${schema}.document_definition
    for each row when (new.id_query is not null) execute function ${schema}.document_record_author();

-- Returns the ids that meet a condition, printed as a node prints them. Runs with the caller's privileges, in a read-only
-- subtransaction that is always rolled back. The cursor refuses several statements.
create function ${schema}.document_matching_ids(p_query text, p_path text, p_condition text) returns text[]
language plpgsql volatile set search_path = pg_catalog, pg_temp set timezone = 'UTC' set datestyle = 'ISO' as $$
declare
    v_query  text := format(E'select array(%s and (%s\n))', p_query, p_condition);
    v_cursor refcursor;
    v_ids    text[];
begin
    perform set_config('transaction_read_only', 'on', true), set_config('search_path', p_path, true);
    open v_cursor for execute v_query;
    fetch v_cursor into v_ids;
    raise sqlstate 'FN000';
exception when sqlstate 'FN000' then
    return coalesce(array_remove(v_ids, null), '{}');
end
$$;

-- Returns whether the current role can read or call anything that another role cannot.
create function ${schema}.document_reads_more_than(p_role oid) returns boolean
language sql stable set search_path = pg_catalog, pg_temp as $$
    select exists (select from pg_class c
                    where c.relkind in ('r', 'p', 'v', 'm', 'f', 'S') and c.relpersistence <> 't'
                      and has_table_privilege(c.oid, 'select') and has_schema_privilege(c.relnamespace, 'usage')
                      and (c.relrowsecurity or not has_table_privilege(p_role, c.oid, 'select')
                           or not has_schema_privilege(p_role, c.relnamespace, 'usage')))
        or exists (select from pg_attribute a
                    where a.attacl is not null and has_column_privilege(a.attrelid, a.attnum, 'select')
                      and not has_column_privilege(p_role, a.attrelid, a.attnum, 'select'))
        or exists (select from pg_proc f
                    where has_function_privilege(f.oid, 'execute') and has_schema_privilege(f.pronamespace, 'usage')
                      and not (has_function_privilege(p_role, f.oid, 'execute') and has_schema_privilege(p_role, f.pronamespace, 'usage')))
        or exists (select from pg_roles r
                    where r.rolname ^@ 'pg_' and pg_has_role(r.oid, 'usage') and not pg_has_role(p_role, r.oid, 'usage'))
$$;

-- Evaluates a condition in the caller's session. Returns null if no node has stored the query of the definition's current version.
--
-- The caller wrote the condition and a node wrote the query, and neither may gain the other's privileges. The query runs directly if
-- its author has the caller's privileges, or could replace this function anyway. Otherwise it runs as the weaker of the two roles, in
-- a temporary SECURITY DEFINER function. SET ROLE would not do, because the query could undo it.
create function ${schema}.document_evaluate_condition(p_definition text, p_condition text) returns text[]
language plpgsql volatile set search_path = pg_catalog, pg_temp set row_security = on as $$
declare
    v_query  text;
    v_path   text;
    v_author regrole;
    v_ids    text[];
begin
    select d.id_query, d.id_query_path, to_regrole(quote_ident(d.id_query_author)) into v_query, v_path, v_author
      from ${schema}.document_definition d
     where d.name = p_definition and d.id_query_fingerprint = d.fingerprint;
    if v_query is null or v_author is null then
        return null;
    end if;
    -- A policy could hide rows from the caller that the node sees. With row_security off, the query fails instead.
    perform set_config('row_security', (v_author = to_regrole(quote_ident(current_user)))::text, true);
    if pg_has_role(v_author, session_user, 'usage')
       or pg_has_role(v_author, (select c.relowner from pg_class c where c.oid = '${schema}.document_job'::regclass), 'usage') then
        return ${schema}.document_matching_ids(v_query, v_path, p_condition);
    end if;
    if not has_database_privilege(current_database(), 'temporary')
       or not (pg_has_role(v_author, 'usage') or pg_has_role(v_author, current_user, 'usage'))
          and ${schema}.document_reads_more_than(v_author) then
        raise warning using
            message = format('role %I cannot safely run the query of role %s, so the condition is not checked and all documents may be'
                             ' refreshed', current_user, v_author),
            hint = 'Pass ids => array(select id::text from ... where ...) instead.';
        return null;
    end if;
    create function pg_temp.fanout_matching_ids(text, text, text) returns text[] language sql security definer
        as 'select ${schema}.document_matching_ids($1, $2, $3)';
    if pg_has_role(v_author, 'usage') then
        execute format('alter function pg_temp.fanout_matching_ids owner to %s', v_author);
    end if;
    execute 'select pg_temp.fanout_matching_ids($1, $2, $3)' into v_ids using v_query, v_path, p_condition;
    drop function pg_temp.fanout_matching_ids;
    return v_ids;
end
$$;

-- Requests a refresh of all documents, of those with the given ids, or of those whose row meets an SQL condition. A condition that
-- cannot be evaluated here is stored. A node runs it only if the caller has the node's privileges, and otherwise refreshes everything.
-- A caller that lacks a privilege for the query or the condition gets a warning and a refresh of all documents.
create or replace function ${schema}.refresh_documents(definition text, ids text[] default null, condition text default null,
                                                       force boolean default false) returns void
language plpgsql volatile as $$
#variable_conflict use_variable
declare
    v_ids    text[] := pg_catalog.array_remove(ids, null);
    v_denial text;
begin
    if not exists (select from ${schema}.document_definition d where d.name = definition) then
        raise exception using errcode = 'undefined_object',
            message = pg_catalog.format('documents %s do not exist', coalesce(${schema}.quoted_text(definition), 'null')),
            detail = pg_catalog.format('Stored definitions: %s.', array(select d.name from ${schema}.document_definition d order by 1)),
            hint = 'Correct the name, or first start an application that declares the documents.';
    end if;
    if ids is not null and condition is not null then
        raise exception using errcode = 'invalid_parameter_value', message = 'ids and condition exclude each other',
            hint = 'Omit one of the two arguments.';
    end if;
    if condition is not null then
        begin
            v_ids := ${schema}.document_evaluate_condition(definition, condition);
        exception
            when insufficient_privilege then
                v_denial := sqlerrm;
            when undefined_table or undefined_function or undefined_object then
                -- The search path skips a schema without USAGE. The condition is wrong only if the query works without it.
                begin
                    perform ${schema}.document_evaluate_condition(definition, 'false');
                exception when syntax_error_or_access_rule_violation then
                    v_denial := sqlerrm;
                end;
                if v_denial is null then
                    raise;
                end if;
        end;
    end if;
    if v_denial is not null then
        raise warning using
            message = pg_catalog.format('role %I cannot evaluate the condition, so all documents are refreshed: %s', current_user, v_denial),
            hint = 'Pass ids instead, or use a role that can read all rows of the query and the condition.';
        -- A node of an earlier release would run a stored condition with its own privileges.
        condition := null;
    end if;
    insert into ${schema}.document_job (definition, reason, keys, condition, force, confirmed)
    values (definition, 'request', v_ids, case when v_ids is null then condition end, force is true, ids is not null);
    perform ${schema}.document_append(definition || '.refreshes', 'continue', '[]');
end
$$;

-- Returns the ids that only a confirmation may delete, possibly with duplicates.
create function ${schema}.document_held_ids(p_definition text) returns setof text
language sql stable as $$
    select pg_catalog.unnest(p.ids)
      from ${schema}.document_job j
      join ${schema}.document_page p on p.job = j.no
     where j.definition = p_definition and j.state = 'held'
    union all
    select pg_catalog.unnest(d.cancelled_deletions) from ${schema}.document_definition d where d.name = p_definition
$$;

-- Cancels a refresh whose reason is 'request'. The others must finish for the documents to be right. Returns whether there was one.
-- Its held deletions stay protected, and the changes that waited for its count continue.
create or replace function ${schema}.cancel_document_refresh(refresh bigint) returns boolean
language plpgsql volatile as $$
declare
    v_job record;
begin
    select j.definition, j.state into v_job from ${schema}.document_job j where j.no = refresh and j.reason = 'request' for update;
    if not found then
        return false;
    end if;
    if v_job.state = 'held' then
        update ${schema}.document_definition d
           set cancelled_deletions = array(select pg_catalog.unnest(d.cancelled_deletions)
                                           union
                                           select pg_catalog.unnest(p.ids) from ${schema}.document_page p where p.job = refresh)
         where d.name = v_job.definition;
    end if;
    delete from ${schema}.document_job j where j.no = refresh;
    update ${schema}.document_job j set not_before = '-infinity'
     where j.definition = v_job.definition and j.state = 'waiting' and j.error is null and j.not_before > pg_catalog.clock_timestamp();
    return true;
end
$$;

-- The functions run with the caller's table privileges.
grant execute on function ${schema}.document_matching_ids, ${schema}.document_reads_more_than, ${schema}.document_evaluate_condition,
    ${schema}.document_held_ids to public;

-- Returns whether a timer is due, and the microseconds until the next one that is not, or null. The function carries the planner
-- settings, which would otherwise cost an idle node a second statement at every poll.
create function ${schema}.poll_timers(out due boolean, out micros bigint)
language plpgsql stable set enable_seqscan = off set enable_bitmapscan = off set jit = off as $$
begin
    due := (select t.fire_at from ${schema}.timer t where t.fire_at <= pg_catalog.statement_timestamp() order by t.fire_at limit 1)
           is not null;
    micros := (select pg_catalog.ceil(extract(epoch from t.fire_at - pg_catalog.statement_timestamp()) * 1000000)::bigint
               from ${schema}.timer t where t.fire_at > pg_catalog.statement_timestamp() order by t.fire_at limit 1);
end
$$;

grant execute on function ${schema}.poll_timers to public;
