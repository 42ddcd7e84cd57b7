-- fanout: claims find items by their full key, whatever the statistics say, and reuse their plans. No table changes.

-- Returns those of some items that are still in their instance queue. `no = any (..)` would be planned as a filter on all the instance's
-- items if the table looked empty at its last vacuum.
-- MUST stay one SELECT, STABLE and without SET, so that the planner inlines it.
create function ${schema}.items_by_number(p_instance bigint, p_nos bigint[])
    returns table (place tid, no bigint, entity_no bigint) language sql stable as $$
    select q.ctid, q.no, q.entity_no
      from unnest(p_nos) t (no)
     cross join lateral (select l.ctid, l.no, l.entity_no from ${schema}.queue_item l where l.instance = p_instance and l.no = t.no offset 0) q
$$;

grant execute on function ${schema}.items_by_number to public;

-- As in V39, with a probe for each item.
create or replace function ${schema}.claim_instance(
        p_instance bigint, p_most integer, p_lease interval, p_attempts integer, p_kind text, p_age interval,
        out instance bigint, out no bigint, out attempt integer, out entity_no bigint, out version bigint,
        out failures integer, out suspect boolean, out early interval)
    returns setof record language plpgsql as $$
#variable_conflict use_column
declare
    v_line   record;
    v_flight record;
    v_busy   bigint[]; -- the entity of each item of queue_item that is in flight
    v_room   integer;
    v_count  integer;
    v_died   bigint[];
    v_far    integer;
begin
    select i.policy, i.in_flight into v_line from ${schema}.queue_instance i where i.no = p_instance and i.removed_at is null;
    if not found then
        return;
    end if;
    -- MUST name the step: a scan that skips the locked row would go on to the dead ones below it.
    select f.step, f.floor, f.items, f.until into v_flight from ${schema}.queue_flight f
     where f.instance = p_instance
       and f.step = (select n.step from ${schema}.queue_flight n where n.instance = p_instance order by n.step desc limit 1)
       for no key update skip locked;
    if not found then
        return;
    end if;

    -- 1. Expire leases. An acknowledgement may arrive at this moment; the transaction that deletes the row wins.
    with over as (
        delete from ${schema}.queue_item q
         where q.ctid = any (array(
               select k.ctid from unnest(v_flight.items) with ordinality t (no, nth)
                cross join lateral (select l.ctid from ${schema}.queue_item l
                                     where l.instance = p_instance and l.no = t.no for update skip locked) k
                where coalesce(v_flight.until[t.nth], v_flight.until[1]) <= now()))
        returning q.*)
    insert into ${schema}.queue_held (instance, no, entity_no, version, enqueued_at, due_at, attempts, failures, state, tenant, cause)
    select o.instance, o.no, o.entity_no, o.version, o.enqueued_at, case when p_attempts > 1 then now() end, 1, 1,
           case when p_attempts > 1 then 'WAITING' else 'DEAD' end, o.tenant, 'its lease was over'
      from over o;
    with over as (
        update ${schema}.queue_held h
           set failures = h.failures + 1, cause = 'its lease was over', held_at = clock_timestamp(),
               state = case when h.failures + 1 < p_attempts then 'WAITING' else 'DEAD' end,
               due_at = case when h.failures + 1 < p_attempts then h.due_at end
         where h.ctid = any (array(
               select t.ctid from ${schema}.queue_held t
                where t.instance = p_instance and t.state = 'IN_FLIGHT' and t.due_at <= now()
                  for no key update skip locked))
        returning h.entity_no, h.state)
    select pg_catalog.array_agg(o.entity_no) into v_died from over o where o.state = 'DEAD';
    if v_died is not null then
        perform ${schema}.follow(pg_catalog.array_fill(p_instance, array[pg_catalog.cardinality(v_died)]), v_died);
    end if;

    select coalesce(pg_catalog.array_agg(q.entity_no), '{}') into v_busy
      from ${schema}.items_by_number(p_instance, v_flight.items) q;
    v_room := least(p_most, v_line.in_flight - pg_catalog.cardinality(v_busy)
        - (select count(*) from ${schema}.queue_held h where h.instance = p_instance and h.state = 'IN_FLIGHT'));
    if v_room <= 0 then
        return;
    end if;

    -- 2. Claim held items by due time. In a FIFO instance, claim only the first item of an entity.
    return query
    with due as materialized (
        select h.no, greatest(h.due_at - now(), interval '0') as early, s.suspect
          from ${schema}.queue_held h
         cross join lateral (select p_kind in ('RETRY', 'SUSPECT') and h.cause = 'its lease was over'
                                    and h.failures >= least(2, p_attempts - 1) as suspect) s
         where h.instance = p_instance and h.state = 'WAITING'
           and h.due_at <= case when p_age is null then now() else 'infinity' end
           and (h.due_at <= now() or ${schema}.may_retry_early(h, p_age))
           and (p_kind = 'ANY' or (h.cause is null) = (p_kind = 'FIRST'))
           and (p_kind = 'SUSPECT' or not s.suspect)
           and (v_line.policy <> 'FIFO'
                or h.entity_no <> all (v_busy)
                   and not exists (select from ${schema}.queue_held b
                                    where b.instance = p_instance and b.entity_no = h.entity_no and b.state = 'WAITING' and b.no < h.no)
                   and not exists (select from ${schema}.queue_held b
                                    where b.instance = p_instance and b.entity_no = h.entity_no and b.state = 'IN_FLIGHT'))
         order by h.due_at, h.no limit v_room for no key update skip locked)
    update ${schema}.queue_held h
       set state = 'IN_FLIGHT', due_at = now() + p_lease, attempts = h.attempts + 1
      from due d
     where h.instance = p_instance and h.no = d.no
       and (not d.suspect or d.no = (select min(o.no) from due o where o.suspect))
    returning h.instance, h.no, h.attempts, h.entity_no, h.version, h.failures, d.suspect, d.early;
    get diagnostics v_count = row_count;
    v_room := v_room - v_count;
    if v_room <= 0 or p_kind in ('RETRY', 'SUSPECT') then
        return;
    end if;

    -- 3. In a FIFO instance, move items behind a held item of their entity, so that later claims need not skip them.
    for round in 1 .. 10 loop
        exit when v_line.policy <> 'FIFO' or not exists (select from ${schema}.queue_held h where h.instance = p_instance and h.state <> 'DEAD');
        with line as materialized (
            select q.no, q.entity_no
              from ${schema}.next_items(p_instance, 'FIFO', v_flight.floor, 0, pg_catalog.cardinality(v_flight.items) + 4 * v_room + 100) q
             where q.no not in (select unnest(v_flight.items))
        ), first as materialized (
            -- MUST be locked: the transaction that settles it releases the next item, and has to see the moved ones.
            select h.entity_no from ${schema}.queue_held h
             where h.instance = p_instance and h.due_at is not null and h.entity_no in (select l.entity_no from line l)
               for no key update skip locked
        ), gone as (
            delete from ${schema}.queue_item q
             where q.ctid = any (array(select i.place from ${schema}.items_by_number(p_instance,
                   array(select l.no from line l where l.entity_no in (select f.entity_no from first f))) i))
            returning q.*
        )
        insert into ${schema}.queue_held (instance, no, entity_no, version, enqueued_at, attempts, failures, state, tenant)
        select g.instance, g.no, g.entity_no, g.version, g.enqueued_at, 0, 0, 'BEHIND', g.tenant from gone g;
        get diagnostics v_count = row_count;
        exit when v_count <= 3 * v_room;
    end loop;

    -- 4. Claim new items. A FIFO instance skips entities that are in flight or held, and looks further if it finds nothing near.
    foreach v_far in array case v_line.policy when 'FIFO' then array[100, 10000] else array[100] end loop
        return query
        with line as materialized (
            select q.no, q.entity_no, q.version, q.no in (select unnest(v_flight.items)) as flies
              from ${schema}.next_items(p_instance, v_line.policy, v_flight.floor, pg_catalog.random(),
                                        pg_catalog.cardinality(v_flight.items) + 4 * v_room + v_far) q
        ), free as materialized (
            select l.no, l.entity_no, l.version
              from line l
             where not l.flies
               and (v_line.policy <> 'FIFO'
                    or l.entity_no not in (select unnest(v_busy))
                       and not exists (select from ${schema}.queue_held h
                                        where h.instance = p_instance and h.entity_no = l.entity_no and h.state <> 'DEAD'))
             limit v_room
        ), gone as (
            delete from ${schema}.queue_flight f
             where f.instance = p_instance and f.step = v_flight.step and exists (select from free)
            returning f.step
        ), flies as (
            select t.no, coalesce(v_flight.until[t.nth], v_flight.until[1]) as until
              from unnest(v_flight.items) with ordinality t (no, nth)
             where exists (select from ${schema}.queue_item q where q.instance = p_instance and q.no = t.no offset 0)
            union all
            select f.no, now() + p_lease from free f
        ), added as (
            insert into ${schema}.queue_flight (instance, step, floor, items, until)
            select p_instance, g.step + 1, case v_line.policy when 'FIFO' then (select min(l.no) from line l) else 0 end,
                   (select pg_catalog.array_agg(f.no order by f.no) from flies f), (select pg_catalog.array_agg(f.until order by f.no) from flies f)
              from gone g
        )
        select p_instance, f.no, 1, f.entity_no, f.version, 0, false, interval '0' from free f;
        exit when found;
    end loop;
end
$$;

-- As in V8. PL/pgSQL keeps its plan, whereas the SQL function was planned again for the data_stamp of each claim.
create or replace function ${schema}.origin(out database_oid oid, out database_name text, out table_oid oid)
    language plpgsql stable as $$
begin
    select d.oid, d.datname::text, '${schema}.incarnation'::pg_catalog.regclass::oid into database_oid, database_name, table_oid
      from pg_catalog.pg_database d
     where d.datname = pg_catalog.current_database();
end
$$;
