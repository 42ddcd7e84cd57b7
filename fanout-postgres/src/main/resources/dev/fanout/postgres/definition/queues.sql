-- Queues: claiming, holding and settling the items of an instance.

-- Finds the first position of a partition that was published at a moment or later: the head where there is none. committed_at never
-- falls within a partition and positions are dense, so that halving finds it in as many probes as the number of records has bits.
create or replace function ${schema}.position_since(p_stream integer, p_partition integer, p_moment timestamptz) returns bigint
language plpgsql stable as $$
declare
    v_low    bigint;
    v_high   bigint;
    v_middle bigint;
begin
    select l.position into v_low from ${schema}.log l
     where l.stream = p_stream and l.partition = p_partition order by l.position limit 1;
    select l.position + 1 into v_high from ${schema}.log l
     where l.stream = p_stream and l.partition = p_partition order by l.position desc limit 1;
    while v_low < v_high loop
        v_middle := (v_low + v_high) / 2;
        if (select l.committed_at from ${schema}.log l
             where l.stream = p_stream and l.partition = p_partition and l.position = v_middle) < p_moment then
            v_low := v_middle + 1;
        else
            v_high := v_middle;
        end if;
    end loop;
    return coalesce(v_low, 0);
end
$$;

-- The tenant sequence of each queue item, in the order of the arguments; 0 if the stream has none or retention has removed the
-- record. SECURITY DEFINER because consumers may not read queue_delivered.
create or replace function ${schema}.tenant_sequences(p_instances bigint[], p_entities bigint[], p_versions bigint[]) returns bigint[]
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan set enable_seqscan = off set jit = off as $$
begin
    return array(
        select coalesce((select (select l.tenant_seq from ${schema}.log l
                                  where l.stream = d.stream and l.partition = d.partition and l.position = d.position)
                           from ${schema}.queue_delivered d
                          where d.instance = u.instance and d.entity_no = u.entity_no and d.version = u.version), 0)
          from unnest(p_instances, p_entities, p_versions) with ordinality u (instance, entity_no, version, nth)
         order by u.nth);
end
$$;

-- Counts what waits for an instance or is in flight, up to a bound.
create or replace function ${schema}.queue_depth(p_instance bigint, p_most integer) returns integer language sql stable as $$
    select count(*)::integer
      from ((select from ${schema}.queue_item q
              where q.instance = p_instance
                and q.no >= coalesce((select f.floor from ${schema}.queue_flight f where f.instance = p_instance order by f.step desc limit 1), 0)
              limit p_most)
            union all
            (select from ${schema}.queue_held h where h.instance = p_instance and h.state <> 'DEAD' limit p_most)
            limit p_most) c
$$;

-- Returns a queue's instances after p_after that are not paused, and have a new item, a due retry or an expired lease. They come in
-- the order of their numbers, so a caller's limit ends the search. It alternates between the queue's next instance and the next item
-- of any queue, so neither empty instances nor those of other queues are visited one by one.
-- MUST stay one SELECT, STABLE and without SET, so that the planner inlines it. The row comparisons and orders each fit only one index.
create or replace function ${schema}.nonempty_instances(p_queue integer, p_after bigint)
    returns table (no bigint, tenant text, id text) language sql stable as $$
    with recursive visited (no, tenant, id, found, next, due, last) as (
        select 0::bigint, l.tenant, l.id, false, p_after + 1, 0::bigint, l.no
          from (select k.queue, k.no, k.tenant, k.id from ${schema}.queue_instance k
                 where k.queue <= p_queue and k.removed_at is null and not k.paused order by k.queue desc, k.no desc limit 1) l
         where l.queue = p_queue
        union all
        select i.no, i.tenant, i.id, least(n.item, n.due) = i.no, greatest(i.no + 1, coalesce(least(n.item, n.due), v.last + 1)), n.due, v.last
          from visited v
         cross join lateral (select k.queue, k.no, k.tenant, k.id from ${schema}.queue_instance k
                              where (k.queue, k.no) >= (p_queue, v.next) and k.removed_at is null and not k.paused
                              order by k.queue, k.no limit 1) i
         cross join lateral (select k.floor from ${schema}.queue_flight k where k.instance = i.no order by k.step desc limit 1) f
         cross join lateral (
               select (select k.instance from ${schema}.queue_item k
                        where (k.instance, k.no) >= (i.no, f.floor) and k.instance <= v.last order by k.instance, k.no limit 1) as item,
                      case when v.due < i.no
                           then (select k.instance from ${schema}.queue_held k
                                  where k.instance between i.no and v.last and k.due_at <= now()
                                  order by k.instance, k.state, k.due_at limit 1)
                           else v.due end as due
               offset 0) n
         where v.next <= v.last and i.queue = p_queue
    )
    select v.no, v.tenant, v.id from visited v where v.found
$$;

-- Lets the next event of entities come, where what it waited behind is settled.
-- MUST be a statement of its own, after the one that settled: who puts an event behind another locks that first (claim_instance), so that
-- either this snapshot shows the new one, or it was not put there. One that is locked is being called by somebody else.
create or replace function ${schema}.follow(p_instances bigint[], p_entities bigint[]) returns void language sql volatile as $$
    update ${schema}.queue_held h
       set state = 'WAITING', due_at = now()
      from (select distinct e.instance, e.entity_no from unnest(p_instances, p_entities) e (instance, entity_no)) e
     cross join lateral (select n.no from ${schema}.queue_held n
                          where n.instance = e.instance and n.entity_no = e.entity_no and n.state <> 'DEAD'
                          order by n.no limit 1) f
     cross join lateral (select t.ctid from ${schema}.queue_held t
                          where t.instance = e.instance and t.no = f.no and t.state = 'BEHIND'
                            for no key update skip locked) b
     where h.ctid = b.ctid
$$;

-- Locks what is held of entities and in flight, for who is about to settle some of it: not what waits behind that, which may be much.
-- MUST be a statement of its own, before that: of two that settle an entity's last two items at once, each would see the other's still
-- there, and nobody would let the next one come. In the order in which remove-stream-held.sql locks.
create or replace function ${schema}.lock_held(p_instances bigint[], p_entities bigint[]) returns void language sql volatile as $$
    select from (select distinct e.instance, e.entity_no from unnest(p_instances, p_entities) e (instance, entity_no) order by 1, 2) e
     cross join lateral (select from ${schema}.queue_held h
                          where h.instance = e.instance and h.entity_no = e.entity_no and h.state = 'IN_FLIGHT'
                          order by h.no for no key update) l
$$;

-- The next items of a line in the order of its policy, in flight or not.
-- p_place: a number between 0 and 1, for lines without an order
-- MUST stay one SELECT, STABLE and without SET: so the planner puts it in the caller's place.
create or replace function ${schema}.next_items(p_instance bigint, p_policy text, p_floor bigint, p_place double precision, p_most integer)
returns setof ${schema}.queue_item language sql stable as $$
    (select q.* from ${schema}.queue_item q
      where p_policy = 'FIFO' and q.instance = p_instance and q.no >= p_floor order by q.no limit p_most)
    union all
    (select q.* from ${schema}.queue_item q
      where p_policy = 'LIFO' and q.instance = p_instance order by q.no desc limit p_most)
    union all
    (select r.*
       from (select l.no + floor((h.no - l.no) * p_place)::bigint as place
               from (select q.no from ${schema}.queue_item q where p_policy = 'RANDOM' and q.instance = p_instance order by q.no limit 1) l,
                    (select q.no from ${schema}.queue_item q where p_policy = 'RANDOM' and q.instance = p_instance order by q.no desc limit 1) h) p
      cross join lateral (
            (select q.* from ${schema}.queue_item q where q.instance = p_instance and q.no >= p.place order by q.no limit p_most)
            union all
            (select q.* from ${schema}.queue_item q where q.instance = p_instance and q.no < p.place order by q.no desc limit p_most)) r
      limit p_most)
$$;

-- Returns those of some items that are still in their instance queue. `no = any (..)` would be planned as a filter on all the instance's
-- items if the table looked empty at its last vacuum.
-- MUST stay one SELECT, STABLE and without SET, so that the planner inlines it.
create or replace function ${schema}.items_by_number(p_instance bigint, p_nos bigint[])
    returns table (place tid, no bigint, entity_no bigint) language sql stable as $$
    select q.ctid, q.no, q.entity_no
      from unnest(p_nos) t (no)
     cross join lateral (select l.ctid, l.no, l.entity_no from ${schema}.queue_item l where l.instance = p_instance and l.no = t.no offset 0) q
$$;

-- Returns whether an item may be retried before it is due: its last failure is older than p_age, none of its failures has counted,
-- the handler did not choose the delay, and it has had fewer than 32 attempts.
create or replace function ${schema}.may_retry_early(p_item ${schema}.queue_held, p_age interval) returns boolean language sql stable as $$
    select p_item.held_at < now() - p_age and p_item.failures = 0 and p_item.cause <> 'deferred by the handler' and p_item.attempts < 32
$$;

-- Returns the items that hold back an entity: fanout's retries have ended for them, and they have died of a counted failure since
-- their last claim. An item that is rejected after a requeue, or that kills the process, has another retryable_attempt.
-- MUST stay one SELECT, STABLE and without SET, so that the planner inlines it.
create or replace function ${schema}.holding_items(p_instance bigint, p_entity bigint) returns table (no bigint) language sql stable as $$
    select h.no from ${schema}.queue_held h
     where h.instance = p_instance and h.entity_no = p_entity and h.holds_entity and h.retryable_attempt = h.attempts
$$;

-- Returns the number that ends queue_flight.items while an item of the instance has holds_entity. A bulk claim takes only items above
-- the last number, so it takes none, and its caller turns to claim_instance. Claims of other instances therefore need no further probe.
create or replace function ${schema}.no_bulk_claims() returns bigint language sql immutable as $$
    select 9223372036854775807
$$;

-- Puts the later items of an entity in a FIFO instance behind one that will take long. Items that were claimed with it and released
-- would otherwise stay due, and each poll would find them. The caller MUST have locked that item, see follow.
create or replace function ${schema}.put_behind(p_instance bigint, p_entity bigint, p_no bigint) returns void language plpgsql as $$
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
create or replace function ${schema}.hold_entity(p_instance bigint, p_no bigint, p_attempt integer) returns void language plpgsql as $$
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
        insert into ${schema}.queue_flight (instance, step, floor, items, until, holders)
        select g.instance, g.step + 1, g.floor, pg_catalog.array_remove(g.items, ${schema}.no_bulk_claims()) || ${schema}.no_bulk_claims(),
               g.until, g.holders
          from gone g;
        exit when found or not exists (select from ${schema}.queue_flight f where f.instance = p_instance);
    end loop;
end
$$;

-- Releases the entity of a deleted item. It is a trigger, so that a plain DELETE, as in release 0.12, does so too.
create or replace function ${schema}.release_entity() returns trigger language plpgsql as $$
begin
    perform ${schema}.follow(array[old.instance], array[old.entity_no]);
    return null;
end
$$;

-- Claims items of one instance in any state. Keeps the later items of an entity behind a dead item that holds it back.
-- p_attempts: the number of failures that make an item dead · p_age: see may_retry_early; null for due items only
-- p_kind: ANY; FIRST for items without a cause; RETRY for items with a cause, except suspects; SUSPECT for RETRY and one suspect.
-- A suspect is an item whose lease has expired repeatedly, so it may be killing the process. An expiry that has not counted as a failure
-- counts for that. Otherwise a further crash would raise the attempts of all items that were claimed with the one that causes it.
-- p_holder: see queue_flight.holders. One that gets a place for each thread may claim any number of new items. Each held item takes a place.
-- Returns nothing while another claim reads the instance. MUST NOT wait for any row: the caller holds rows of other instances, and a
-- transaction that settles items of several instances would deadlock with it.
-- Probes for each item. With the indexes of V75, its cost does not depend on the number of retries. OFFSET and the concatenation keep the
-- subqueries as probes.
create or replace function ${schema}.claim_instance(
        p_instance bigint, p_most integer, p_lease interval, p_attempts integer, p_kind text, p_age interval, p_holder bigint default 0,
        out instance bigint, out no bigint, out attempt integer, out entity_no bigint, out version bigint,
        out failures integer, out suspect boolean, out early interval)
    returns setof record language plpgsql as $$
#variable_conflict use_column
declare
    v_line   record;
    v_flight record;
    v_busy   bigint[]; -- the entity of each item of queue_item that is in flight
    v_free   integer; -- the places of the in-flight limit that are not taken
    v_needed integer; -- those that the holder lacks to have one for each thread; null without a holder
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
    -- The slices unpack each array once.
    select f.step, f.floor, f.items[:] as items, f.until[:] as until, f.holders[:] as holders into v_flight from ${schema}.queue_flight f
     where f.instance = p_instance
       and f.step = (select n.step from ${schema}.queue_flight n where n.instance = p_instance order by n.step desc limit 1)
       for no key update skip locked;
    if not found then
        return;
    end if;

    -- 1. Expire leases. An acknowledgement may arrive at this moment; the transaction that deletes the row wins.
    -- An item that was claimed ahead may never have started, so this one expiry counts as no failure.
    with expired as materialized (
        select k.ctid as place, t.no, coalesce(v_flight.holders[t.nth], v_flight.holders[1], 0) & 1024 <> 0 as ahead
          from unnest(v_flight.items) with ordinality t (no, nth)
         cross join lateral (select l.ctid from ${schema}.queue_item l
                              where l.instance = p_instance and l.no = t.no for update skip locked) k
         where coalesce(v_flight.until[t.nth], v_flight.until[1]) <= now()
    ), over as (
        delete from ${schema}.queue_item q where q.ctid = any (array(select e.place from expired e))
        returning q.*, q.no in (select e.no from expired e where e.ahead) as ahead)
    insert into ${schema}.queue_held (instance, no, entity_no, version, enqueued_at, due_at, attempts, failures, state, tenant, cause,
                                      uncounted_attempt)
    select o.instance, o.no, o.entity_no, o.version, o.enqueued_at, case when o.ahead or p_attempts > 1 then now() end, 1,
           case when o.ahead then 0 else 1 end, case when o.ahead or p_attempts > 1 then 'WAITING' else 'DEAD' end, o.tenant,
           'its lease was over', case when o.ahead then 1 end
      from over o;
    with over as (
        update ${schema}.queue_held h
           set failures = h.failures + case when h.claimed_ahead or h.uncounted_attempt = h.attempts then 0 else 1 end,
               uncounted_attempt = case when h.claimed_ahead then h.attempts else h.uncounted_attempt end, held_at = clock_timestamp(),
               cause = case when h.uncounted_attempt = h.attempts then h.cause else 'its lease was over' end,
               state = case when h.claimed_ahead or h.uncounted_attempt = h.attempts or h.failures + 1 < p_attempts
                            then 'WAITING' else 'DEAD' end,
               due_at = case when h.claimed_ahead or h.uncounted_attempt = h.attempts or h.failures + 1 < p_attempts then h.due_at end
         where h.ctid = any (array(
               select t.ctid from ${schema}.queue_held t
                where t.instance = p_instance and t.state = 'IN_FLIGHT' and t.due_at <= now()
                  for no key update skip locked))
        returning h.entity_no, h.state)
    select pg_catalog.array_agg(o.entity_no) into v_died from over o where o.state = 'DEAD';
    if v_died is not null then
        perform ${schema}.follow(pg_catalog.array_fill(p_instance, array[pg_catalog.cardinality(v_died)]), v_died);
    end if;

    with busy as materialized (
        select q.entity_no, coalesce(v_flight.holders[t.nth], v_flight.holders[1], 0) | 1024 as holder
          from unnest(v_flight.items) with ordinality t (no, nth)
         cross join lateral (select l.entity_no from ${schema}.queue_item l where l.instance = p_instance and l.no = t.no offset 0) q)
    select array(select b.entity_no from busy b), v_line.in_flight - coalesce(sum(h.places), 0),
           nullif(p_holder & 1023, 0) - coalesce(sum(h.places) filter (where h.holder = p_holder | 1024), 0)
      into v_busy, v_free, v_needed
      from (select b.holder, least(count(*), nullif(b.holder & 1023, 0)) as places from busy b group by b.holder) h;
    v_free := v_free - (select count(*) from ${schema}.queue_held h where h.instance = p_instance and h.state = 'IN_FLIGHT');
    v_room := least(p_most, v_free);
    -- An in-flight limit of 1 promises the order across entities, which step 4 would break by skipping the holder's own entity.
    if p_most <= 0 or v_free < least(1, v_needed) or v_line.in_flight = 1 and v_busy <> '{}' then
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
                                    and h.failures + pg_catalog.num_nonnulls(h.uncounted_attempt) >= least(2, p_attempts - 1) as suspect) s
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
       set state = 'IN_FLIGHT', due_at = now() + p_lease, attempts = h.attempts + 1,
           -- MUST require that it has no cause. The expiry gives it one, so an item that kills its process still becomes dead.
           claimed_ahead = p_holder & 1024 <> 0 and h.cause is null
      from due d
     where h.instance = p_instance and h.no = d.no
       and (not d.suspect or d.no = (select min(o.no) from due o where o.suspect))
    returning h.instance, h.no, h.attempts, h.entity_no, h.version, h.failures + pg_catalog.num_nonnulls(h.uncounted_attempt), d.suspect, d.early;
    get diagnostics v_count = row_count;
    -- A LIFO instance gets no claim ahead, because a new item would wait behind the older ones in it.
    v_room := case when v_free - v_count >= v_needed and v_line.policy <> 'LIFO' then p_most else v_room end - v_count;
    if v_room <= 0 or p_kind in ('RETRY', 'SUSPECT') then
        return;
    end if;

    -- 3. In a FIFO instance, move items behind a held item of their entity, so that later claims need not skip them.
    -- A round reads further the more the last one has moved, or step 4 would probe a long run of them again in many claims.
    v_count := 0;
    for round in 1 .. 10 loop
        exit when v_line.policy <> 'FIFO'
               or not (v_holds or exists (select from ${schema}.queue_held h where h.instance = p_instance and h.state <> 'DEAD'));
        with line as materialized (
            select q.no, q.entity_no
              from ${schema}.next_items(p_instance, 'FIFO', v_flight.floor, 0,
                                        pg_catalog.cardinality(v_flight.items) + 4 * v_room + least(100 + 2 * v_count, 2000)) q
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
            select t.no, coalesce(v_flight.until[t.nth], v_flight.until[1]) as until, coalesce(v_flight.holders[t.nth], v_flight.holders[1], 0) as holder
              from unnest(v_flight.items) with ordinality t (no, nth)
             where exists (select from ${schema}.queue_item q where q.instance = p_instance and q.no = t.no offset 0)
            union all
            select f.no, now() + p_lease, p_holder from free f
        ), added as (
            insert into ${schema}.queue_flight (instance, step, floor, items, until, holders)
            select p_instance, g.step + 1, case v_line.policy when 'FIFO' then (select min(l.no) from line l) else 0 end,
                   (select pg_catalog.array_agg(f.no order by f.no) from flies f) || case when v_holds then array[${schema}.no_bulk_claims()] end,
                   (select pg_catalog.array_agg(f.until order by f.no) from flies f), (select pg_catalog.array_agg(f.holder order by f.no) from flies f)
              from gone g
        )
        select p_instance, f.no, 1, f.entity_no, f.version, 0, false, interval '0' from free f;
        exit when found;
    end loop;
end
$$;

-- Claims from several instances in turn, until it has p_most items.
create or replace function ${schema}.claim_instances(
        p_instances bigint[], p_most integer, p_lease interval, p_attempts integer, p_kind text, p_age interval, p_holder bigint default 0,
        out instance bigint, out no bigint, out attempt integer, out entity_no bigint, out version bigint,
        out failures integer, out suspect boolean, out early interval)
    returns setof record language plpgsql as $$
declare
    v_instance bigint;
    v_room     integer := p_most;
    v_count    integer;
begin
    foreach v_instance in array p_instances loop
        return query select * from ${schema}.claim_instance(v_instance, v_room, p_lease, p_attempts, p_kind, p_age, p_holder);
        get diagnostics v_count = row_count;
        v_room := v_room - v_count;
        exit when v_room <= 0;
    end loop;
end
$$;

-- Gives items in flight a row of their own, or changes it: they come back after a while, are dead, or stay in flight for longer.
-- Parallel arrays, one element per item · p_state: WAITING or IN_FLIGHT · p_in: when it is due, or its new lease ends · p_failures: 1 if the
-- attempt failed · p_attempts: how many failures make an item dead, 0: it is dead now · p_newest: no item that was put into its line later is
-- meant (microseconds): a crash may have given its number to another event, see acknowledge-items.sql
-- Returns the places, from 1, of those that are not the caller's any more: an item in the line has been handed out once, one that is
-- held as often as its attempts say.
create or replace function ${schema}.hold_items(
    p_instances bigint[], p_nos bigint[], p_entities bigint[], p_tries integer[], p_newest bigint[],
    p_state text, p_in interval, p_failures integer, p_attempts integer, p_cause text)
returns setof integer language plpgsql volatile as $$
begin
    perform ${schema}.lock_held(p_instances, p_entities);
    return query
    with asked as materialized (
        select a.nth::integer as nth, a.instance, a.no, a.try, timestamptz 'epoch' + a.newest * interval '1 microsecond' as newest
          from unnest(p_instances, p_nos, p_tries, p_newest) with ordinality a (instance, no, try, newest, nth)
    ), gone as (
        delete from ${schema}.queue_item q
         where q.ctid = any (array(
               select i.ctid from asked a
                cross join lateral (select l.ctid from ${schema}.queue_item l
                                     where l.instance = a.instance and l.no = a.no and l.enqueued_at <= a.newest limit 1) i
                where a.try = 1))
        returning q.*
    ), held as (
        insert into ${schema}.queue_held (instance, no, entity_no, version, enqueued_at, due_at, attempts, failures, state, tenant, cause)
        select g.instance, g.no, g.entity_no, g.version, g.enqueued_at, case when p_failures < p_attempts then now() + p_in end,
               1, p_failures, case when p_failures < p_attempts then p_state else 'DEAD' end, g.tenant, p_cause
          from gone g
        returning instance, no, attempts
    ), known as materialized (
        select h.instance, h.no
          from asked a
         cross join lateral (select t.instance, t.no from ${schema}.queue_held t
                              where t.instance = a.instance and t.no = a.no and t.attempts = a.try and t.state = 'IN_FLIGHT'
                                and t.enqueued_at <= a.newest
                                for no key update) h
    ), changed as (
        update ${schema}.queue_held h
           set failures = h.failures + p_failures, held_at = clock_timestamp(), cause = coalesce(p_cause, h.cause),
               state = case when h.failures + p_failures < p_attempts then p_state else 'DEAD' end,
               due_at = case when h.failures + p_failures < p_attempts then now() + p_in end
          from known k
         where h.instance = k.instance and h.no = k.no
        returning h.instance, h.no, h.attempts
    )
    select a.nth from asked a
     where (a.instance, a.no, a.try) not in (select d.instance, d.no, d.attempts from held d
                                             union all
                                             select c.instance, c.no, c.attempts from changed c);
    -- MUST be a statement of its own, see follow.
    perform ${schema}.follow(p_instances, p_entities);
end
$$;

-- Removes items that are done and have a row of their own. Returns what hold_items does.
create or replace function ${schema}.settle_held(p_instances bigint[], p_nos bigint[], p_entities bigint[], p_tries integer[], p_newest bigint[])
returns setof integer language plpgsql volatile as $$
begin
    perform ${schema}.lock_held(p_instances, p_entities);
    return query
    with asked as materialized (
        select a.nth::integer as nth, a.instance, a.no, a.try, timestamptz 'epoch' + a.newest * interval '1 microsecond' as newest
          from unnest(p_instances, p_nos, p_tries, p_newest) with ordinality a (instance, no, try, newest, nth)
    ), known as materialized (
        select h.instance, h.no
          from asked a
         cross join lateral (select t.instance, t.no from ${schema}.queue_held t
                              where t.instance = a.instance and t.no = a.no and t.attempts = a.try and t.state = 'IN_FLIGHT'
                                and t.enqueued_at <= a.newest
                                for update) h
    ), gone as (
        delete from ${schema}.queue_held h using known k where h.instance = k.instance and h.no = k.no
        returning h.instance, h.no, h.attempts
    )
    select a.nth from asked a where (a.instance, a.no, a.try) not in (select g.instance, g.no, g.attempts from gone g);
    -- MUST be a statement of its own, see follow.
    perform ${schema}.follow(p_instances, p_entities);
end
$$;
