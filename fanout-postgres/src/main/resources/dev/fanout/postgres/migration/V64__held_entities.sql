-- Lets a dead item hold back its entity in a FIFO instance, and counts the failed calls of a queue with maxAttempts.
--
-- Nodes of the previous release keep working, and keep that order too. They list, requeue and discard such an item like any dead one.
-- Their single claims call claim_instance. Their bulk claims are statements that ignore dead items, so see no_bulk_claims.

alter table ${schema}.queue_held
    add column holds_entity boolean not null default false, -- see holding_items
    add column failed_attempts integer[]; -- those that count toward maxAttempts, if they are above retryable_attempt

-- Appends wait while the index is built, so only a small table gets it here. Only instances with such items need it.
do $$
begin
    if pg_catalog.pg_relation_size('${schema}.queue_held') <= 16 * 1024 * 1024 then
        create index if not exists queue_held_holding on ${schema}.queue_held (instance, entity_no, no) where holds_entity;
    end if;
end
$$;

-- Returns the items that hold back an entity: fanout's retries have ended for them, and they have died of a counted failure since
-- their last claim. An item that is rejected after a requeue, or that kills the process, has another retryable_attempt.
-- MUST stay one SELECT, STABLE and without SET, so that the planner inlines it.
create function ${schema}.holding_items(p_instance bigint, p_entity bigint) returns table (no bigint) language sql stable as $$
    select h.no from ${schema}.queue_held h
     where h.instance = p_instance and h.entity_no = p_entity and h.holds_entity and h.retryable_attempt = h.attempts
$$;

-- Returns the number that ends queue_flight.items while an item of the instance has holds_entity. A bulk claim takes only items above
-- the last number, so it takes none, and its caller turns to claim_instance. Claims of other instances therefore need no further probe.
create function ${schema}.no_bulk_claims() returns bigint language sql immutable as $$
    select 9223372036854775807
$$;

-- Puts the later items of an entity in a FIFO instance behind one that will take long. Items that were claimed with it and released
-- would otherwise stay due, and each poll would find them. The caller MUST have locked that item, see follow.
create function ${schema}.put_behind(p_instance bigint, p_entity bigint, p_no bigint) returns void language plpgsql as $$
begin
    if (select i.policy from ${schema}.queue_instance i where i.no = p_instance) = 'FIFO' then
        update ${schema}.queue_held h
           set state = 'BEHIND', due_at = null
         where h.ctid = any (array(
               select k.ctid from ${schema}.queue_held k
                where k.instance = p_instance and k.entity_no = p_entity and k.no > p_no and k.state <> 'DEAD'
                  and case when k.state = 'WAITING' then k.due_at <= now() end
                  for no key update skip locked));
    end if;
end
$$;

-- Lets an item that has just died hold back its entity, if its instance is FIFO. MUST run in the transaction of its death.
create function ${schema}.hold_entity(p_instance bigint, p_no bigint, p_attempt integer) returns void language plpgsql as $$
declare
    v_entity bigint;
begin
    update ${schema}.queue_held h
       set holds_entity = true
     where h.instance = p_instance and h.no = p_no and h.attempts = p_attempt and h.state = 'DEAD' and h.retryable_attempt = p_attempt
       and (select i.policy from ${schema}.queue_instance i where i.no = p_instance) = 'FIFO'
    returning h.entity_no into v_entity;
    if not found then
        return;
    end if;
    perform ${schema}.put_behind(p_instance, v_entity, p_no);
    -- Waits for a running claim, which waits for nothing, and then finds the row replaced.
    loop
        with gone as (
            delete from ${schema}.queue_flight f
             where f.instance = p_instance
               and f.step = (select n.step from ${schema}.queue_flight n where n.instance = p_instance order by n.step desc limit 1)
            returning f.*)
        insert into ${schema}.queue_flight (instance, step, floor, items, until)
        select g.instance, g.step + 1, g.floor, pg_catalog.array_remove(g.items, ${schema}.no_bulk_claims()) || ${schema}.no_bulk_claims(), g.until
          from gone g;
        exit when found or not exists (select from ${schema}.queue_flight f where f.instance = p_instance);
    end loop;
end
$$;

-- Releases the entity of a deleted item. It is a trigger, because the previous release discards dead items with a plain DELETE.
create function ${schema}.release_entity() returns trigger language plpgsql as $$
begin
    perform ${schema}.follow(array[old.instance], array[old.entity_no]);
    return null;
end
$$;

create trigger release_entity after delete on ${schema}.queue_held
    for each row when (old.holds_entity) execute function ${schema}.release_entity();

grant execute on function ${schema}.holding_items, ${schema}.no_bulk_claims, ${schema}.put_behind, ${schema}.hold_entity,
    ${schema}.release_entity to public;

-- As in V50, and keeps the later items of an entity behind a dead item that holds it back. With the indexes of V75, its cost does not
-- depend on the number of retries. OFFSET and the concatenation keep the subqueries as probes.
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
    v_from   timestamptz := '-infinity'; -- no held item of p_kind is due earlier; null if none is due
    v_holds  boolean := false; -- whether a dead item may hold back its entity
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

    if v_flight.items[pg_catalog.cardinality(v_flight.items)] = ${schema}.no_bulk_claims() then
        v_holds := exists (select from ${schema}.queue_held h where h.instance = p_instance and h.holds_entity);
    end if;

    if p_kind = 'FIRST' then
        select min(h.due_at) into v_from from ${schema}.queue_held h
         where h.instance = p_instance and h.state = 'WAITING' and h.cause is null and h.due_at <= now();
    end if;

    -- 2. Claim held items by due time. In a FIFO instance, claim only the first item of an entity.
    return query
    with due as materialized (
        select h.no, greatest(h.due_at - now(), interval '0') as early, s.suspect
          from ${schema}.queue_held h
         cross join lateral (select p_kind in ('RETRY', 'SUSPECT') and h.cause = 'its lease was over'
                                    and h.failures >= least(2, p_attempts - 1) as suspect) s
         where h.instance = p_instance and h.state = 'WAITING' and h.due_at >= v_from
           and h.due_at <= case when p_age is null then now() else 'infinity' end
           and (h.due_at <= now() or ${schema}.may_retry_early(h, p_age))
           and (p_kind = 'ANY' or (h.cause is null) = (p_kind = 'FIRST'))
           and (p_kind = 'SUSPECT' or not s.suspect)
           and (v_line.policy <> 'FIFO'
                or h.entity_no <> all (v_busy)
                   and not exists (select from ${schema}.queue_held b
                                    where b.instance = p_instance and b.entity_no = h.entity_no and b.state = 'WAITING' and b.no < h.no offset 0)
                   and not exists (select from ${schema}.queue_held b
                                    where b.instance = p_instance and b.entity_no = h.entity_no and b.state = 'IN_FLIGHT' offset 0)
                   and not (v_holds and exists (select from ${schema}.holding_items(p_instance, h.entity_no) b where b.no < h.no offset 0)))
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
        exit when v_line.policy <> 'FIFO'
               or not (v_holds or exists (select from ${schema}.queue_held h where h.instance = p_instance and h.state <> 'DEAD'));
        with line as materialized (
            select q.no, q.entity_no
              from ${schema}.next_items(p_instance, 'FIFO', v_flight.floor, 0, pg_catalog.cardinality(v_flight.items) + 4 * v_room + 100) q
             where q.no not in (select unnest(v_flight.items))
        ), sample as materialized (
            -- If these are all, they spare the probes for the other entities.
            select h.entity_no from ${schema}.queue_held h where h.instance = p_instance and h.due_at is not null limit 32
        ), first as materialized (
            -- MUST be locked: the transaction that settles it releases the next item, and has to see the moved ones.
            select e.entity_no
              from (select distinct l.entity_no from line l
                     where (select count(*) from sample) = 32 or l.entity_no in (select s.entity_no from sample s)) e
             cross join lateral (select k.no from ${schema}.queue_held k
                                  where k.instance = p_instance and k.entity_no = e.entity_no and k.state <> 'DEAD'
                                  order by k.no limit 1) n
             cross join lateral (select from ${schema}.queue_held k
                                  where k.instance = p_instance and k.no = n.no and k.state || '' in ('WAITING', 'IN_FLIGHT')
                                    for no key update skip locked) h
        ), dead as materialized (
            select b.entity_no from line l
             cross join lateral (select k.entity_no from ${schema}.queue_held k
                                  where k.instance = p_instance and k.entity_no = l.entity_no
                                    and k.holds_entity and k.retryable_attempt = k.attempts
                                    for no key update skip locked) b
             where v_holds
        ), gone as (
            delete from ${schema}.queue_item q
             where q.ctid = any (array(select i.place from ${schema}.items_by_number(p_instance,
                   array(select l.no from line l where l.entity_no in (select f.entity_no from first f union all select d.entity_no from dead d))) i))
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
                                        where h.instance = p_instance and h.entity_no = l.entity_no and h.state <> 'DEAD' offset 0)
                       and not (v_holds and exists (select from ${schema}.holding_items(p_instance, l.entity_no) offset 0)))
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
                   (select pg_catalog.array_agg(f.no order by f.no) from flies f) || case when v_holds then array[${schema}.no_bulk_claims()] end,
                   (select pg_catalog.array_agg(f.until order by f.no) from flies f)
              from gone g
        )
        select p_instance, f.no, 1, f.entity_no, f.version, 0, false, interval '0' from free f;
        exit when found;
    end loop;
end
$$;

-- As before, and ignores no_bulk_claims.
create or replace function ${schema}.highest_number(p_table text, p_sample integer) returns bigint
language plpgsql stable set enable_seqscan = off set jit = off as $$
begin
    case p_table
    when 'stream' then
        return greatest((select max(no) from ${schema}.stream), (select max(stream) from ${schema}.log),
                        (select max(stream) from ${schema}.tenant_log), (select max(stream) from ${schema}.pruned));
    when 'entity' then
        return greatest((select max(no) from ${schema}.entity), (select max(entity_no) from ${schema}.event),
                        (select max(last_entity) from ${schema}.rebuild), (select max(last_entity) from ${schema}.attachment),
                        (select max(last_entity) from ${schema}.expired_type),
                        (select max((select max(g.entity_no) from ${schema}.gate g where g.attachment = a.no))
                           from (select no from ${schema}.attachment union all select before from ${schema}.predecessor) a));
    when 'event' then
        -- The last record of a partition that has ended outlives its event.
        return greatest((select max(seq) from ${schema}.event),
                        (select max((select l.event_seq from ${schema}.log l where l.stream = s.no and l.partition = p.no
                                      order by l.position desc limit 1))
                           from ${schema}.stream s, pg_catalog.generate_series(0, s.partitions - 1) p (no)));
    when 'frontier' then
        return (select max((select max(f.no) from ${schema}.frontier f where f.lane = l.lane))
                  from pg_catalog.generate_series(0, 7) l (lane));
    when 'attachment' then
        return greatest((select max(no) from ${schema}.attachment), (select max(attachment) from ${schema}.cursor),
                        (select max(attachment) from ${schema}.gate), (select max(attachment) from ${schema}.parked_entity),
                        (select max(attachment) from ${schema}.parked_event), (select max(attachment) from ${schema}.queue_behind),
                        (select max(greatest(attachment, before)) from ${schema}.predecessor),
                        (select max(attachment) from ${schema}.rebuild));
    when 'node' then
        return greatest((select max(id) from ${schema}.node), (select max(node) from ${schema}.lease));
    when 'rebuild' then
        return (select max(no) from ${schema}.rebuild);
    when 'queue' then
        return (select max(no) from ${schema}.queue);
    when 'queue_instance' then
        return greatest((select max(no) from ${schema}.queue_instance), (select max(instance) from ${schema}.queue_flight),
                        (select max(instance) from ${schema}.queue_behind));
    when 'queue_item' then
        return (select max(greatest((select max(q.no) from ${schema}.queue_item q where q.instance = i.no),
                                    (select max(h.no) from ${schema}.queue_held h where h.instance = i.no),
                                    (select greatest(f.floor - 1, (select max(n) from pg_catalog.unnest(f.items) n where n < ${schema}.no_bulk_claims()))
                                       from ${schema}.queue_flight f where f.instance = i.no order by f.step desc limit 1)))
                  from (select no from ${schema}.queue_instance order by no desc limit p_sample) i);
    when 'rollup_part' then
        return (select max(p.no) from (select no from ${schema}.rollup_part limit p_sample) p);
    when 'document_job' then
        return (select max(no) from ${schema}.document_job);
    end case;
end
$$;
