-- Reports a timer that a replay did not schedule, unless it is waiting, its entity is deleted, or an event of its type shows that it
-- has fired. Stores the first of two problems, or the second if the list is full.
-- Parameters: 1 milliseconds until it expires · 2 tenant · 3 key · 4 entity type · 5 entity id · 6 event type
--   · 7 subjects · 8 causes · 9 remedies (text[]) · 10 length of a full list
-- Reads: timer and entity by their keys; event, the entity's last 1,000 · Writes: problem (small) · Locks: the new row
with listed as (
    select p.subject from ${schema}.problem p where p.kind = 'timer_skipped' and p.expires_at > pg_catalog.statement_timestamp()
)
insert into ${schema}.problem (kind, subject, severity, cause, remedy, expires_at)
select 'timer_skipped', g.subjects[c.nth], 'WARNING', g.causes[c.nth], g.remedies[c.nth],
       pg_catalog.clock_timestamp() + ?::bigint * interval '1 millisecond'
  from (values (?::text, ?::text, ?::text, ?::text, ?::text, ?::text[], ?::text[], ?::text[]))
       g (tenant, key, entity_type, entity_id, event_type, subjects, causes, remedies),
       (select case when count(*) < ? then 1 else 2 end as nth from listed) c
 where not exists (select from listed l where l.subject in (g.subjects[1], g.subjects[c.nth]))
   and not exists (select from ${schema}.timer t where t.tenant = g.tenant and t.key = g.key)
   and not exists (select from ${schema}.entity k
                    where k.tenant = g.tenant and k.type = g.entity_type and k.id = g.entity_id
                      and (k.deleted or exists (select from ${schema}.event v
                                                 where v.entity_no = k.no and v.version > k.version - 1000 and v.type = g.event_type
                                                offset 0)))
    on conflict (kind, subject) do update set cause = excluded.cause, expires_at = excluded.expires_at
