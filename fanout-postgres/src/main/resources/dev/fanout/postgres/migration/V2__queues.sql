-- fanout: queues, their instances, and what waits for them.

-- A queue, by the name of its child. It outlives attachments: instances and what waits for them stay when the child is detached.
-- Its row is the lock that orders the changes of its instances.
create table ${schema}.queue (
    no   integer generated always as identity (cache 1) primary key,
    name text    not null unique
);

-- Numbers the changes of instances. MUST be drawn under the lock of the queue's row, held to the end of the transaction: so a change
-- that becomes visible later has a higher number, and whoever knows all up to one number misses none.
create sequence ${schema}.queue_change as bigint cache 1;

-- An instance: whose it is, what it gets, how it is worked off. One that is removed stays for a while, so that every node hears of it.
create table ${schema}.queue_instance (
    no            bigint      generated always as identity (cache 1) primary key,
    change        bigint      not null,
    lost          bigint      not null default 0, -- records that the stream removed before it had caught up with them
    discarded     bigint      not null default 0, -- parked events that were given up
    registered_at timestamptz not null default clock_timestamp(),
    removed_at    timestamptz,
    queue         integer     not null references ${schema}.queue (no),
    in_flight     integer     not null, -- how many items may be claimed at a time
    depth_limit   integer     not null, -- how many may wait; 2147483647: any number
    late          boolean     not null, -- began behind the queue's cursor (queue_behind)
    policy        text        not null check (policy in ('FIFO', 'LIFO', 'RANDOM')),
    tenant        text        not null,
    id            text        not null,
    filter        jsonb       not null, -- in words
    function      text,                 -- the registered function that events must pass too
    config        jsonb,                -- what that is made from
    unique (no, tenant)
);

create unique index queue_instance_id on ${schema}.queue_instance (queue, tenant, id) where removed_at is null;
create unique index queue_instance_change on ${schema}.queue_instance (queue, change);
create index queue_instance_function on ${schema}.queue_instance (queue, function) where removed_at is null and function is not null;
create index queue_instance_removed on ${schema}.queue_instance (removed_at) where removed_at is not null;

-- What waits for an instance: an event, by its entity and version. The fan-out only inserts, in version order per entity.
-- Both foreign keys carry the tenant, so that an item can't join two. An item has no other way to its event than its entity.
-- Those of an instance become visible in the order of their numbers: whoever inserts locks the instance first (lock-lines.sql).
create table ${schema}.queue_item (
    instance    bigint      not null,
    no          bigint      generated always as identity (cache 1),
    entity_no   bigint      not null,
    version     bigint      not null,
    enqueued_at timestamptz not null default clock_timestamp(),
    tenant      text        not null,
    primary key (instance, no),
    foreign key (instance, tenant) references ${schema}.queue_instance (no, tenant),
    foreign key (entity_no, tenant) references ${schema}.entity (no, tenant)
) with (autovacuum_vacuum_scale_factor = 0.02, autovacuum_vacuum_cost_delay = 0, vacuum_truncate = off);

-- Ledger of what was put into lines: an event and an instance, at most once. So fan-out, catch-up and recovery may run again. Rows go
-- once the log does not hold the record from which they came, and every queue has passed it: then it does not come again.
create table ${schema}.queue_delivered (
    instance  bigint  not null,
    entity_no bigint  not null,
    version   bigint  not null,
    position  bigint  not null,
    stream    integer not null,
    partition integer not null,
    tenant    text    not null,
    primary key (instance, entity_no, version),
    foreign key (instance, tenant) references ${schema}.queue_instance (no, tenant),
    foreign key (entity_no, tenant) references ${schema}.entity (no, tenant)
) with (autovacuum_vacuum_scale_factor = 0.02, autovacuum_vacuum_cost_delay = 0, vacuum_truncate = off);

create index queue_delivered_place on ${schema}.queue_delivered (stream, partition, position);

-- Instances that are not where their queue's cursor is: they get nothing from it, and have a position of their own from which they
-- catch up. Few: those that came late, whose line is full, or whose function is down. A registration adds rows; only the owner of the
-- queue's partition changes and removes them.
create table ${schema}.queue_behind (
    instance   bigint      not null,
    position   bigint      not null, -- the first that it has not got
    attachment integer     not null,
    partition  integer     not null,
    change     bigint      not null, -- of the instance as it was then: when it is changed, its function is tried again at once
    attempts   integer     not null, -- how often that has failed there
    since      timestamptz not null default clock_timestamp(),
    state      text        not null check (state in ('CATCHING_UP', 'SATURATED', 'FAILING')),
    cause      text,
    primary key (attachment, partition, instance)
) with (fillfactor = 50);

create index queue_behind_instance on ${schema}.queue_behind (instance);
create index queue_behind_asked on ${schema}.queue_behind (attachment, partition) where state = 'CATCHING_UP';

-- Entities for which the function of an instance has failed. Its other entities flow. The owner of the partition changes the rows that
-- are not parked, and people those that are; both lock the instance first.
create table ${schema}.queue_block (
    instance  bigint      not null,
    entity_no bigint      not null,
    tried_at  timestamptz not null default clock_timestamp(),
    queue     integer     not null,
    partition integer     not null,
    attempts  integer     not null,
    parked    boolean     not null, -- tried no more until somebody asks
    tenant    text        not null,
    cause     text        not null,
    primary key (instance, entity_no),
    foreign key (instance, tenant) references ${schema}.queue_instance (no, tenant) on delete cascade,
    foreign key (entity_no, tenant) references ${schema}.entity (no, tenant)
);
create index queue_block_place on ${schema}.queue_block (queue, partition);

-- The events of a blocked entity of which the function has not said yet whether the instance wants them. Their tenant is the block's.
create table ${schema}.queue_undecided (
    instance   bigint not null,
    entity_no  bigint not null,
    version    bigint not null,
    position   bigint not null,
    tenant_seq bigint,
    primary key (instance, entity_no, version),
    foreign key (instance, entity_no) references ${schema}.queue_block on delete cascade
);

-- Finds the first position of a partition that was published at a moment or later: the head where there is none. committed_at never
-- falls within a partition and positions are dense, so that halving finds it in as many probes as the number of records has bits.
create function ${schema}.position_since(p_stream integer, p_partition integer, p_moment timestamptz) returns bigint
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
