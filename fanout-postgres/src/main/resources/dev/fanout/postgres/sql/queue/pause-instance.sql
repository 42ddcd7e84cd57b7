-- Pauses or resumes an instance.
-- Parameters: 1 instance · 2 whether to pause it
-- Returns 1 if that has changed it, or else 0.
-- Reads, writes: queue_instance by primary key · Locks: that row
with changed as (
    update ${schema}.queue_instance i set paused = p.paused
      from (select ?::bigint as no, ?::boolean as paused) p
     where i.no = p.no and i.paused <> p.paused
    returning i.no
)
select count(*) from changed
