-- Timers.

create or replace view ${schema}.timers as
select t.tenant, t.key, t.entity_type, t.entity_id, t.due_at, t.fire_at as next_attempt_at, t.attempts, t.cause from ${schema}.timer t;

-- Returns whether the default tenant, or else any other, has a timer with the key. Without the index timer_key, it probes the primary
-- key twice for each tenant that has timers. Plans are not cached, because one for an empty table may read a whole index.
create or replace function ${schema}.has_timer(p_key text, p_in_default_tenant boolean) returns boolean
language plpgsql set enable_seqscan = off set jit = off set plan_cache_mode = force_custom_plan as $$
begin
    if p_in_default_tenant then
        return exists (select from ${schema}.timer t where t.tenant = 'default' and t.key = p_key);
    end if;
    if exists (select from pg_catalog.pg_index i where i.indexrelid = pg_catalog.to_regclass('${schema}.timer_key') and i.indisvalid) then
        return exists (select from ${schema}.timer t where t.key = p_key and t.tenant <> 'default');
    end if;
    return exists (
        with recursive tenants (name) as (
            (select t.tenant from ${schema}.timer t order by t.tenant limit 1)
            union all
            select (select t.tenant from ${schema}.timer t where t.tenant > k.name order by t.tenant limit 1)
              from tenants k where k.name is not null
        )
        select from tenants k
         cross join lateral (select from ${schema}.timer t where t.tenant = k.name and t.key = p_key limit 1) t
         where k.name <> 'default');
end
$$;

-- A function, so that the application's session cannot cache a sequential scan that it planned while the table was empty.
create or replace function ${schema}.cancel_timer(p_tenant text, p_key text) returns boolean
language plpgsql volatile set enable_seqscan = off set jit = off as $$
begin
    delete from ${schema}.timer t where t.tenant = p_tenant and t.key = p_key;
    return found;
end
$$;

-- Returns whether a timer is due, and the microseconds until the next one that is not, or null. The function carries the planner
-- settings, which would otherwise cost an idle node a second statement at every poll.
create or replace function ${schema}.poll_timers(out due boolean, out micros bigint)
language plpgsql stable set enable_seqscan = off set enable_bitmapscan = off set jit = off as $$
begin
    due := (select t.fire_at from ${schema}.timer t where t.fire_at <= pg_catalog.statement_timestamp() order by t.fire_at limit 1)
           is not null;
    micros := (select pg_catalog.ceil(extract(epoch from t.fire_at - pg_catalog.statement_timestamp()) * 1000000)::bigint
               from ${schema}.timer t where t.fire_at > pg_catalog.statement_timestamp() order by t.fire_at limit 1);
end
$$;
