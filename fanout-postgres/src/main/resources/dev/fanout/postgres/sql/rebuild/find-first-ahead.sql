-- Finds an entity's first version above :after_version among a partition's next :limit records. Returns 0 if it is not among them
-- but the log has :limit positions or more from :from_position on, and no row otherwise.
-- It looks for the next 100 versions first. If there are more, it probes the event of each record in a backlog of up to 100, and reads
-- the rest of the history only for a longer one.
-- Reads: log by a range of the primary key; event by a range of (entity_no, version), and by primary key · Locks: nothing
-- IS TRUE keeps each subquery a hashed list. As a join, it could probe event once per record.
with backlog as materialized (
    select g.position, g.event_seq from ${schema}.log g
     where g.stream = :stream and g.partition = :partition and g.position >= :from_position
     order by g.position limit :limit
), later as materialized (
    select v.seq from ${schema}.event v where v.entity_no = :entity and v.version > :after_version order by v.version
)
select f.version
  from (select coalesce(
                   (select (select e.version from ${schema}.event e where e.seq = l.event_seq)
                      from backlog l where (l.event_seq in (select seq from later limit 100)) is true
                     order by l.position limit 1),
                   case when not exists (select from backlog) or not exists (select from later offset 100) then null
                        when not exists (select from backlog offset 100) then
                            (select min(e.version) from backlog l
                              cross join lateral (select v.entity_no, v.version from ${schema}.event v where v.seq = l.event_seq offset 0) e
                              where e.entity_no = :entity and e.version > :after_version)
                        else (select (select e.version from ${schema}.event e where e.seq = l.event_seq)
                                from backlog l where (l.event_seq in (select seq from later)) is true
                               order by l.position limit 1) end,
                   (select 0 from ${schema}.log g
                     where g.stream = :stream and g.partition = :partition and g.position >= :last_position
                     order by g.position limit 1)) as version
        offset 0) f
 where f.version is not null
