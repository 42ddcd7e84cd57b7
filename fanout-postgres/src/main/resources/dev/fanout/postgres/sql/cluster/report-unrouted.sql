-- Stores a stream's events_not_routed, unless the stored report has an entity type of the stream that the new one lacks.
-- Returns the entity types that are stored afterwards.
-- Reads: stream (small) · Writes: problem by primary key · Locks: that row
insert into ${schema}.problem as p (kind, subject, severity, cause, remedy, expires_at, details)
values (:kind, :subject, :severity, :cause, :remedy, pg_catalog.clock_timestamp() + interval '100 years',
        pg_catalog.jsonb_build_object('entityTypes', :types::text[], 'cause', :cause::text))
on conflict (kind, subject) do update
   set (severity, cause, remedy, expires_at, details) = (
       select excluded.severity, case when k.kept then p.cause else excluded.cause end,
              case when k.kept then p.remedy else excluded.remedy end, excluded.expires_at,
              case when k.kept then p.details else excluded.details end
         from (select not array(${include:unrouted-types}) <@ :types::text[]) k (kept))
returning array(${include:unrouted-types})
