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
