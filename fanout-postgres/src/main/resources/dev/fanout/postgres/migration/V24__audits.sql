-- fanout: the progress and the findings of audits. The views audit_status and audit_findings are public API; docs/audit.md describes them.

-- The owner of the lease audit/<name> writes all columns but the requests.
create table ${schema}.audit_run (
    name                   text        primary key,
    shadow                 boolean     not null,
    repairable             boolean     not null default true,
    max_age                interval    not null, -- of the last complete pass
    created_at             timestamptz not null default clock_timestamp(),
    seen_at                timestamptz not null default clock_timestamp(),
    state                  text        not null default 'idle',
    error                  text,
    repair_refusal         text,
    limitations            text,
    repaired               bigint      not null default 0,
    requested_pass         bigint      not null default 0,
    requested_cap          integer     not null default 0,
    pass                   bigint      not null default 0,
    epoch                  text        not null default '',
    started_at             timestamptz not null default 'epoch',
    phase                  text        not null default 'DONE',
    position               text,                                   -- encoded like audit_finding.exact_key
    checked                bigint      not null default 0,
    skipped                bigint      not null default 0,
    repaired_in_pass       bigint      not null default 0,
    unlisted               bigint[]    not null default '{0,0,0}', -- missing, different and excess entries without a row in audit_finding
    last_unlisted          bigint[]    not null default '{0,0,0}',
    last_pass              bigint,
    last_pass_started_at   timestamptz,
    last_pass_completed_at timestamptz,
    last_pass_checked      bigint,
    last_pass_skipped      bigint
) with (fillfactor = 50);

-- A finding names the differing fields, and never holds a value. The primary key has a hash, because a store's key can have any length.
create table ${schema}.audit_finding (
    audit       text        not null references ${schema}.audit_run (name) on delete cascade,
    key_hash    bytea       not null,
    exact_key   text        not null, -- Base64 of its UTF-16 units, because a key can have characters that text cannot
    key         text        not null, -- for display
    kind        text        not null,
    tenant      text,
    entity_type text,
    entity_id   text,
    fields      text[]      not null,
    found_at    timestamptz not null default clock_timestamp(),
    primary key (audit, key_hash)
);

create index audit_finding_entity on ${schema}.audit_finding (entity_id);

create view ${schema}.audit_status as
select r.name, r.shadow,
       case when r.seen_at < clock_timestamp() - interval '1 minute' then 'stopped' else r.state end as state,
       f.missing + greatest(r.unlisted[1], r.last_unlisted[1]) as missing,
       f.different + greatest(r.unlisted[2], r.last_unlisted[2]) as different,
       f.excess + greatest(r.unlisted[3], r.last_unlisted[3]) as excess,
       r.repaired, r.checked as progress,
       r.last_pass, r.last_pass_started_at, r.last_pass_completed_at, r.last_pass_checked, r.last_pass_skipped,
       greatest(clock_timestamp() - coalesce(r.last_pass_completed_at, r.created_at), '0') as age,
       r.error, r.repair_refusal, r.limitations,
       clock_timestamp() - coalesce(r.last_pass_completed_at, r.created_at) > r.max_age as overdue,
       r.repairable
  from ${schema}.audit_run r
 cross join lateral (select count(*) filter (where k.kind = 'missing') as missing,
                            count(*) filter (where k.kind = 'different') as different,
                            count(*) filter (where k.kind = 'excess') as excess
                       from ${schema}.audit_finding k where k.audit = r.name) f;

create view ${schema}.audit_findings as
select f.audit, f.kind, f.key, f.tenant, f.entity_type, f.entity_id, f.fields, f.found_at from ${schema}.audit_finding f;

-- Removes an erased entity's findings, and the failure causes that may quote it. As a trigger it also works for nodes of earlier
-- releases. It skips the rows that an audit is writing, so the two cannot deadlock; that audit checks them again within seconds.
create function ${schema}.erase_audit_findings() returns trigger
language plpgsql volatile as $$
begin
    delete from ${schema}.audit_finding d
     where d.ctid = any (array(
           select f.ctid from ${schema}.entity e
             join ${schema}.audit_finding f on f.entity_id = e.id and f.entity_type = e.type and f.tenant = e.tenant
            where e.no = new.entity_no
              for update of f skip locked));
    update ${schema}.audit_run r
       set error = case when r.error is not null then '(erased)' end,
           repair_refusal = case when r.repair_refusal like 'an entry %' then '(erased)' else r.repair_refusal end
     where r.name in (select k.name from ${schema}.audit_run k
                       where k.error <> '(erased)' or k.repair_refusal like 'an entry %' for no key update skip locked);
    return null;
end
$$;

create trigger erase_audit_findings after insert or update of version on ${schema}.erasure
   for each row execute function ${schema}.erase_audit_findings();

-- The function runs with the caller's table privileges.
grant execute on function ${schema}.erase_audit_findings to public;

-- Existing readers, appenders and runners get what script/grants.sql gives them.
do $$
declare
    v_grant record;
begin
    for v_grant in
        select distinct g.privileges, case a.grantee when 0 then 'public' else a.grantee::regrole::text end as grantee
          from (values ('${schema}.lag'::regclass, 'SELECT', 'select on ${schema}.audit_status, ${schema}.audit_findings'),
                       ('${schema}.problem'::regclass, 'SELECT', 'select on ${schema}.audit_status'),
                       ('${schema}.lease'::regclass, 'INSERT',
                        'select, insert, update, delete on ${schema}.audit_run, ${schema}.audit_finding'),
                       ('${schema}.erasure'::regclass, 'INSERT',
                        'select, insert, update, delete on ${schema}.audit_run, ${schema}.audit_finding')) g (relation, held, privileges)
          join pg_catalog.pg_class c on c.oid = g.relation
         cross join lateral pg_catalog.aclexplode(c.relacl) a
         where a.grantee <> c.relowner and a.privilege_type = g.held
    loop
        execute 'grant ' || v_grant.privileges || ' to ' || v_grant.grantee;
    end loop;
end
$$;
