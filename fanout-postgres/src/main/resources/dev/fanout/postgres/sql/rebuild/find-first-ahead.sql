-- Finds an entity's first version above :after_version among a partition's next :limit records. Returns 0 if it is not among them
-- but the log has :limit positions or more from :from_position on, and no row otherwise.
-- Reads: log by a range of the primary key; event by a range of (entity_no, version), and once by primary key · Locks: nothing
-- IS TRUE keeps the subquery a hashed list. As a join, it could probe event once per record.
select f.version
  from (select coalesce(
                   (select (select e.version from ${schema}.event e where e.seq = l.event_seq)
                      from (select g.position, g.event_seq from ${schema}.log g
                             where g.stream = :stream and g.partition = :partition and g.position >= :from_position
                             order by g.position limit :limit) l
                     where (l.event_seq in (select v.seq from ${schema}.event v
                                             where v.entity_no = :entity and v.version > :after_version)) is true
                     order by l.position limit 1),
                   (select 0 from ${schema}.log g
                     where g.stream = :stream and g.partition = :partition and g.position >= :last_position
                     order by g.position limit 1)) as version
        offset 0) f
 where f.version is not null
