-- Replaces the publications of one sample event, whose entity is SAMPLE and whose version is -1, with a backlog.
-- The thousand entities take turns, and must have no events yet. Modulith resubmits in the order of the dates.
-- It skips a publication that has no status.
-- Parameters: 1 events
with sample as (
    delete from event_publication returning listener_id, event_type, serialized_event, status, completion_attempts
), events as (
    select n, 'e' || n % 1000 as entity, n / 1000 + 1 as version from generate_series(0, ? - 1) n
), changed as (
    update thing set changes = latest.version
      from (select entity, max(version) as version from events group by entity) latest
     where id = latest.entity
)
insert into event_publication (id, listener_id, event_type, serialized_event, publication_date, status, completion_attempts)
select gen_random_uuid(), listener_id, event_type,
       replace(replace(serialized_event, 'SAMPLE', entity), ':-1', ':' || version),
       now() - interval '1 hour' + n * interval '1 microsecond', status, completion_attempts
  from events, sample
 order by n
