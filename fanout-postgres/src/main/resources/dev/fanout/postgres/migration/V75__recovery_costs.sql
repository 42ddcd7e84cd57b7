-- Makes the cost of a claim, a health check and an erasure independent of the other items, instances and entities.
--
-- Nodes of the previous release keep working. They call clear_erased_causes, which stays for them.

-- Appends wait while an index is built, so only a small table gets one here. The statements work without them.
do $$
begin
    if pg_catalog.pg_relation_size('${schema}.queue_held') <= 16 * 1024 * 1024 then
        -- A requeue by the previous release gives all items the same due_at. Without the number, each claim sorts them all.
        drop index if exists ${schema}.queue_held_due;
        create index queue_held_due on ${schema}.queue_held (instance, state, due_at, no) where due_at is not null;
        -- Keeps a claim of first attempts from reading every retry that is due.
        create index if not exists queue_held_first on ${schema}.queue_held (instance, due_at, no) where state = 'WAITING' and cause is null;
    end if;
    if pg_catalog.pg_relation_size('${schema}.queue_instance') <= 16 * 1024 * 1024 then
        create index if not exists queue_instance_lost on ${schema}.queue_instance (queue) where lost > 0;
    end if;
    if pg_catalog.pg_relation_size('${schema}.rollup_part') <= 16 * 1024 * 1024 then
        -- Every empty group has such a part. Few others do, because only concurrent writers of a group leave one.
        create index if not exists rollup_part_negative on ${schema}.rollup_part (tenant) where entities <= 0;
    end if;
end
$$;

-- As in V64, at a cost that does not depend on the number of retries. OFFSET and the concatenation keep the subqueries as probes.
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

-- Keeps the cause of an erased event's item from being stored. A consumer can hold its claim for longer than nodes sweep.
create function ${schema}.erase_item_cause() returns trigger
language plpgsql set enable_seqscan = off set jit = off as $$
begin
    if exists (select from ${schema}.erasure r where r.entity_no = new.entity_no and r.version > new.version) then
        new.cause := 'erased';
    end if;
    return new;
end
$$;

-- fanout's own causes quote nothing, and decide how the item is retried.
create trigger erase_item_cause before insert or update of cause on ${schema}.queue_held
    for each row when (new.cause not in ('erased', 'deferred by the handler', 'its lease was over'))
    execute function ${schema}.erase_item_cause();

-- Overwrites the stored failure causes that may quote erased events of p_entities, and releases those that such events have parked.
-- Idempotent. It runs after each erasure and then periodically, because a delivery that read an event before the erasure can store
-- its failure afterwards. p_grace is the longest time that this can take. p_sweep is true if p_entities omits no entity that needs it.
-- Changes at most p_limit rows in each table that names entities, and returns how many it changed there.
-- Waits only for queues and their instances, in the order of lock-instance.sql. The next run takes the other locked rows.
create function ${schema}.clear_entity_causes(p_entities bigint[], p_sweep boolean, p_grace interval, p_limit integer) returns bigint
language plpgsql set jit = off as $$
declare
    c_erased constant text := 'erased';
    v_counter   ${schema}.erasure_counter;
    v_instances bigint[];
    v_entities  bigint[];
    v_children  integer[];
    v_rows      bigint;
    v_changed   bigint := 0;
begin
    select c.* into v_counter from ${schema}.erasure_counter c;
    if not found then
        return 0;
    end if;

    -- Filter functions never see erased events, so a block that begins with one has an older cause.
    select pg_catalog.array_agg(s.instance), pg_catalog.array_agg(s.entity_no) into v_instances, v_entities
      from (select b.instance, b.entity_no
              from pg_catalog.unnest(p_entities) n (entity_no)
             cross join lateral (select o.* from ${schema}.erasure o where o.entity_no = n.entity_no limit 1) r
             cross join lateral (select o.* from ${schema}.queue_block o where o.entity_no = r.entity_no and o.tenant = r.tenant offset 0) b
             where (b.cause <> c_erased or b.parked)
               and coalesce((select min(u.version) from ${schema}.queue_undecided u
                              where u.instance = b.instance and u.entity_no = b.entity_no), 0) <= r.version
             limit p_limit) s;
    if v_instances is not null then
        perform from ${schema}.queue q
          where q.no in (select i.queue from ${schema}.queue_instance i where i.no = any (v_instances))
          order by q.no for no key update;
        perform from ${schema}.queue_instance i where i.no = any (v_instances) order by i.no for no key update;
        update ${schema}.queue_block b set cause = c_erased, parked = false
          from unnest(v_instances, v_entities) s (instance, entity_no)
         where b.instance = s.instance and b.entity_no = s.entity_no;
        get diagnostics v_changed = row_count;
        -- The partitions' owners reload the blocks of an instance that has changed.
        update ${schema}.queue_instance i set change = pg_catalog.nextval('${schema}.queue_change') where i.no = any (v_instances);
    end if;

    -- The primary key begins with the attachment, so an entity takes one probe for each attachment that has parked any.
    with recursive child (no) as (
        select min(p.attachment) from ${schema}.parked_entity p
        union all
        select (select min(p.attachment) from ${schema}.parked_entity p where p.attachment > c.no) from child c where c.no is not null
    )
    select pg_catalog.array_agg(c.no) into v_children from child c where c.no is not null;

    -- Counting the request keeps a redelivery that is running from clearing it. A pending discard stays: the rest follows it.
    update ${schema}.parked_entity p
       set cause = c_erased, wish = coalesce(p.wish, 'REQUEUE'), wish_up_to = coalesce(p.wish_up_to, p.version),
           asks = p.asks + 1, asked_at = coalesce(p.asked_at, pg_catalog.clock_timestamp())
     where p.ctid = any (array(
           select k.ctid from pg_catalog.unnest(p_entities) n (entity_no)
            cross join lateral (select o.* from ${schema}.erasure o where o.entity_no = n.entity_no limit 1) r
            cross join pg_catalog.unnest(v_children) c (no)
            cross join lateral (select b.ctid from ${schema}.parked_entity b
                                 where b.attachment = c.no and b.entity_no = r.entity_no
                                   and b.cause <> c_erased and b.version < r.version and b.last_tried_at < r.erased_at + p_grace
                                   for no key update skip locked) k
            limit p_limit));
    get diagnostics v_rows = row_count;
    v_changed := v_changed + v_rows;

    -- The event is now a tombstone, which the handler MUST get although the event had used up its attempts.
    update ${schema}.parked_entity p set summary = null, event_attempts = 0
     where p.ctid = any (array(
           select k.ctid from pg_catalog.unnest(p_entities) n (entity_no)
            cross join lateral (select o.* from ${schema}.erasure o where o.entity_no = n.entity_no limit 1) r
            cross join pg_catalog.unnest(v_children) c (no)
            cross join lateral (select b.ctid from ${schema}.parked_entity b
                                 where b.attachment = c.no and b.entity_no = r.entity_no
                                   and b.event_version < r.version
                                   and (b.summary is not null
                                        or b.event_attempts > 0 and b.attachment in (select a.no from ${schema}.attachment a where a.max_attempts > 0))
                                   for no key update skip locked) k
            limit p_limit));
    get diagnostics v_rows = row_count;
    v_changed := v_changed + v_rows;

    update ${schema}.queue_held h set cause = c_erased
     where h.ctid = any (array(
           select k.ctid from pg_catalog.unnest(p_entities) n (entity_no)
            cross join lateral (select o.* from ${schema}.erasure o where o.entity_no = n.entity_no limit 1) r
            cross join lateral (select b.ctid from ${schema}.queue_held b
                                 where b.entity_no = r.entity_no and b.tenant = r.tenant
                                   and b.cause <> c_erased and b.version < r.version
                                   for no key update skip locked) k
            limit p_limit));
    get diagnostics v_rows = row_count;
    v_changed := v_changed + v_rows;

    -- These causes name no entity, so all are overwritten, up to and including the first run after the grace period.
    if v_counter.cleared_at < v_counter.erased_at + p_grace then
        -- The prefix is how HandlerOutageStatusStore recognizes a starved queue.
        update ${schema}.failure f set cause = case when f.cause like 'starved: %' then 'starved: ' else '' end || c_erased
         where f.ctid = any (array(select b.ctid from ${schema}.failure b where b.cause not in (c_erased, 'starved: ' || c_erased)
                                      for no key update skip locked));
        update ${schema}.queue_behind k set cause = c_erased
         where k.ctid = any (array(
               select b.ctid from ${schema}.queue_behind b
                cross join lateral (select i.tenant from ${schema}.queue_instance i where i.no = b.instance limit 1) i
                cross join lateral (select from ${schema}.erasure r
                                     where r.tenant = i.tenant and r.erased_at > v_counter.cleared_at - p_grace limit 1) r
                where b.cause <> c_erased
                  for no key update of b skip locked));
        -- A drill's findings hold only entity ids.
        update ${schema}.rebuild r set cause = c_erased
         where r.ctid = any (array(select b.ctid from ${schema}.rebuild b
                                    where b.cause <> c_erased and b.cause !~ '^[0-9,]+ of [0-9,]+ entities differ'
                                      for no key update skip locked));
        -- MUST NOT advance for a single entity: sweep-erased-timers.sql would then pass over the other erasures.
        update ${schema}.erasure_counter c set cleared_at = pg_catalog.now()
         where p_sweep and c.ctid = (select b.ctid from ${schema}.erasure_counter b for no key update skip locked);
    end if;
    return v_changed;
end
$$;

grant execute on function ${schema}.erase_item_cause, ${schema}.clear_entity_causes to public;
