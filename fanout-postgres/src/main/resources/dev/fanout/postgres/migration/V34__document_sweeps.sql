-- fanout: the sweep, which compares documents with their tables. Nodes of earlier releases read neither table.

-- The position and results of a definition's sweep. A pass reads the stored ids, and then the ids of the query.
create table ${schema}.document_sweep (
    definition    text primary key,
    fingerprint   text not null,                  -- the version of the definition that the position belongs to
    pass          bigint not null default 0,
    in_query      boolean not null default false, -- whether the pass has reached the ids of the query
    after_id      text,
    suspects      text[] not null default '{}',   -- documents that differ; a change or refresh that loads one removes it
    suspects_key  uuid,                           -- identifies the check that stored them
    swept_at      timestamptz,                    -- the end of the last complete pass
    repairs       bigint not null default 0,
    drift_at      timestamptz,                    -- the last difference without a known cause
    drift_pass    bigint,
    drift_id      text,
    unstable_pass bigint,                         -- the last document that differed between loads
    unstable_id   text,
    error         text
) with (fillfactor = 50);

-- Differences that the sweep remembers until the end of the next pass.
create table ${schema}.document_difference (
    definition text collate "C" not null,
    id         text collate "C" not null,
    checksum   integer,          -- of the loaded document; null if the query no longer returns it
    pass       bigint not null,  -- the last pass that found the difference
    passes     integer not null, -- how many consecutive passes found one
    primary key (definition, id)
);

-- The view of V23, with the results of the sweep.
create or replace view ${schema}.document_status as
-- MUST read each source once. Read per definition, the estimated cost is high enough to start the JIT compiler.
with unresolved as materialized (
    select d.name as definition, sum(g.behind) as changes, max(g.late) as late
      from (select h.resource, h.behind, h.late from ${schema}.lag h
             where h.resource like 'child/%.resolver/%' or h.resource like 'child/%.from.%' offset 0) g
      join ${schema}.document_definition d
        on g.resource ^@ ('child/' || d.name || '.resolver/') or g.resource ^@ ('child/' || d.name || '.from.')
     group by d.name
), jobs as materialized (
    select k.definition, count(*) as refreshes, sum(k.done) as done, sum(k.total) as total,
           sum(k.deletions) filter (where k.state = 'held') as held_deletions,
           min(k.requested_at) filter (where k.reason = 'change') as oldest_change
      from ${schema}.document_job k
     group by k.definition
), failures as materialized (
    select f.definition, count(*) as failing from ${schema}.document_failure f group by f.definition
)
select d.name as definition, d.documents, coalesce(l.changes, 0)::bigint as changes,
       greatest(coalesce(l.late, '0'), clock_timestamp() - j.oldest_change) as late,
       d.refreshed_at is not null as backfilled, d.refreshed_at, coalesce(j.refreshes, 0) as refreshes,
       coalesce(j.done, 0)::bigint as refresh_done, coalesce(j.total, 0)::bigint as refresh_total,
       coalesce(j.held_deletions, 0)::bigint as held_deletions, coalesce(f.failing, 0) as failing,
       w.swept_at, clock_timestamp() - w.swept_at as sweep_age, coalesce(w.repairs, 0) as sweep_repairs
  from ${schema}.document_definition d
  left join unresolved l on l.definition = d.name
  left join jobs j on j.definition = d.name
  left join failures f on f.definition = d.name
  left join ${schema}.document_sweep w on w.definition = d.name;

-- Existing runners get what script/grants.sql gives them.
do $$
declare
    v_grantee text;
begin
    for v_grantee in
        select distinct case a.grantee when 0 then 'public' else a.grantee::regrole::text end
          from pg_catalog.pg_class c
         cross join lateral pg_catalog.aclexplode(c.relacl) a
         where c.oid = '${schema}.lease'::regclass and a.grantee <> c.relowner and a.privilege_type = 'INSERT'
    loop
        execute 'grant select, insert, update, delete on ${schema}.document_sweep, ${schema}.document_difference to ' || v_grantee;
    end loop;
end
$$;
