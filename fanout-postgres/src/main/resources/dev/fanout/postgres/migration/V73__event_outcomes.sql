-- Stores which events a fallback has handled, and which an operator has discarded. A gate tells neither from a success.
--
-- Nodes of the previous release keep working. They store no outcome of a handler, but the triggers cover their erasures and their
-- discards of queue items.

-- The events that a child or a queue instance has given up. Pruning removes a row with its event.
create table ${schema}.event_outcome (
    entity_no  bigint not null,
    version    bigint not null,
    instance   bigint not null default 0, -- 0 for a child
    decided_at timestamptz not null default pg_catalog.clock_timestamp(),
    attachment integer not null default 0, -- 0 for a queue instance
    attempts   integer not null default 0, -- the handler's stored failures before a fallback
    outcome    text not null check (outcome in ('FELL_BACK', 'DISCARDED')),
    cause      text, -- the first line of the event's last failure
    primary key (entity_no, version, attachment, instance)
);
create index event_outcome_fallback on ${schema}.event_outcome (attachment, decided_at, entity_no) where outcome = 'FELL_BACK';

alter table ${schema}.parked_entity add column fallback_attempts integer; -- event_attempts before the fallback's own failures

-- Removes the causes of an erased entity's outcomes. The erasure has locked the events, so record-outcomes.sql adds none meanwhile.
create function ${schema}.erase_outcome_causes() returns trigger language plpgsql as $$
begin
    update ${schema}.event_outcome o set cause = null where o.entity_no = new.entity_no and o.cause is not null;
    return null;
end
$$;
grant execute on function ${schema}.erase_outcome_causes() to public;
create trigger erase_outcome_causes after insert or update of version on ${schema}.erasure
   for each row execute function ${schema}.erase_outcome_causes();

-- Records a deleted item as discarded. An acknowledgement deletes only items in flight, and a sweep only those of removed instances.
-- An erasure locks the entity. It either waits for this lock and then removes the cause, or else none is stored.
create function ${schema}.record_discarded_item() returns trigger language plpgsql as $$
declare
    v_cause text;
begin
    perform from ${schema}.entity t where t.no = old.entity_no and old.cause <> '' for share skip locked;
    if found then
        select pg_catalog.split_part(old.cause, pg_catalog.chr(10), 1) into v_cause from ${schema}.event e
         where e.entity_no = old.entity_no and e.version = old.version and e.headers -> 'fanout-erased' is null;
    end if;
    insert into ${schema}.event_outcome (entity_no, version, instance, outcome, cause)
    select old.entity_no, old.version, i.no, 'DISCARDED', v_cause
      from ${schema}.queue_instance i where i.no = old.instance and i.removed_at is null
    on conflict do nothing;
    return null;
end
$$;
grant execute on function ${schema}.record_discarded_item() to public;
create trigger record_discarded_item after delete on ${schema}.queue_held
   for each row when (old.state <> 'IN_FLIGHT') execute function ${schema}.record_discarded_item();

-- Existing appenders and runners get what script/grants.sql gives them.
do $$
declare
    v_right record;
begin
    for v_right in
        select distinct n.privilege, n.target, case a.grantee when 0 then 'public' else a.grantee::regrole::text end as grantee
          from (values ('queue_held', 'SELECT', 'event_outcome'), ('queue_held', 'INSERT', 'event_outcome'),
                       ('parked_entity', 'UPDATE', 'event_outcome'), ('parked_entity', 'DELETE', 'event_outcome'),
                       ('queue_held', 'SELECT', 'queue_delivered'), ('queue_held', 'SELECT', 'queue_receipt')) n (model, privilege, target)
          join pg_catalog.pg_class c on c.oid = ('${schema}.' || n.model)::regclass
         cross join lateral pg_catalog.aclexplode(c.relacl) a
         where a.grantee <> c.relowner and a.privilege_type = n.privilege
    loop
        execute 'grant ' || v_right.privilege || ' on ${schema}.' || v_right.target || ' to ' || v_right.grantee;
    end loop;
end
$$;
