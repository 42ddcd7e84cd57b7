-- fanout: rebuilds of derived stores from the history.

-- Which copy of its store a child fills: 0 until another takes the first one's place. While a copy is filled beside it, it has an attachment of
-- its own, named <child>@<generation>, which no child can be declared under.
alter table ${schema}.attachment add column generation integer not null default 0;

-- The highest number of an entity that there was when the child was attached: of those up to it, it may lack older events. 0 where it was filled
-- from the history, which has all of them.
alter table ${schema}.attachment add column last_entity bigint not null default 0;

-- A rebuild of a child: the newest one of each is kept as its report. Updated a few times in all.
create table ${schema}.rebuild (
    no          integer     generated always as identity (cache 1) primary key,
    child       text        not null unique,
    attachment  integer     not null,               -- the attachment that it fills
    generation  integer     not null,               -- the copy that it fills, or, once it is DROPPING, the one to drop
    copies      integer     not null,               -- the highest number that a copy of the child's store ever had: each is used once
    form        text        not null,               -- IN_PLACE, BESIDE or DRILL
    state       text        not null,               -- EMPTYING, FILLING, COMPARING, DROPPING, DONE or CANCELLED
    effects     boolean     not null,               -- deliver as if events were new
    cancelled   boolean     not null default false,
    last_entity bigint      not null,               -- the highest number that there was: all events of later entities are the cursor's
    events      bigint      not null,               -- how many there were
    cause       text,                               -- why it does not get on, or what a drill has found
    began_at    timestamptz not null default clock_timestamp(),
    ended_at    timestamptz
);

-- Ledger of how far the partitions are with their history: the highest step counts.
create table ${schema}.rebuild_place (
    rebuild   integer not null references ${schema}.rebuild (no) on delete cascade,
    partition integer not null,
    step      bigint  not null,
    entity_no bigint  not null, -- all events of entities with lower numbers are settled
    version   bigint  not null, -- of this one, those up to here
    examined  bigint  not null,
    applied   bigint  not null,
    through   boolean not null,
    primary key (rebuild, partition, step)
) with (autovacuum_vacuum_threshold = 2000, autovacuum_vacuum_scale_factor = 0, vacuum_truncate = off);

-- Attachments of before whose gates are kept, since they tell what the child had been delivered ahead of its cursor: it comes to that again, as a
-- replay. Few rows, and none where nothing was ahead; swept once the cursor has passed it.
create table ${schema}.predecessor (
    attachment integer not null,
    partition  integer not null,
    before     integer not null, -- the attachment whose gates are kept
    until      bigint  not null, -- the end of the log when it was over
    primary key (attachment, partition, before)
);

-- What was a replay when it was set aside is one when it comes again.
alter table ${schema}.parked_event add column replayed boolean not null default false;

-- What was set aside out of the history has a position that no log comes to, from 2^62 on. No cursor counts it: the view progress does.
create index parked_event_of_history on ${schema}.parked_event (attachment, partition, position) where position >= 4611686018427387904;

-- Streams whose history is no longer whole: events before that time were pruned.
create table ${schema}.pruned (
    stream integer     primary key,
    before timestamptz not null
);
