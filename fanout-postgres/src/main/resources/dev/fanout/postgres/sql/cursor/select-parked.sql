-- Reads the entities of a child that were parked up to a time. Each comes with its last event that was published up to another time,
-- and the number and the latest publication time of its events up to that one, and its message. Returned times are in microseconds.
-- Reads: entity by its unique key; parked_entity by a range of the primary key, which an OR would not narrow to one entity; parked_event, a range of the primary key per entity
-- Locks: nothing · For operators, not for frequent calls.
select b.entity_no, (extract(epoch from b.parked_at) * 1000000)::bigint, coalesce(u.version, 0), c.events,
       coalesce((extract(epoch from c.published_at) * 1000000)::bigint, 0),
       pg_catalog.split_part(pg_catalog.left(b.cause, 1000), pg_catalog.chr(10), 1)
  from (select o.attachment, o.entity_no, o.parked_at, o.cause
          from (select (select t.no from ${schema}.entity t where t.tenant = :tenant and t.type = :type and t.id = :id) as no) one
          join ${schema}.parked_entity o on o.attachment = :attachment
           and o.entity_no between case when :all_entities then 0 else one.no end
                               and case when :all_entities then 9223372036854775807 else one.no end
         where (:cause_key::text is null or pg_catalog.to_hex(${include:cause-key o}) = :cause_key) and o.parked_at <= :parked_until::timestamptz) b
  left join lateral (select p.version from ${schema}.parked_event p
                      where p.attachment = b.attachment and p.entity_no = b.entity_no and p.committed_at <= :published_until::timestamptz
                      order by p.version desc limit 1) u on true
 cross join lateral (select count(*) as events, max(p.committed_at) as published_at from ${schema}.parked_event p
                      where p.attachment = b.attachment and p.entity_no = b.entity_no and p.version <= u.version) c
 order by b.entity_no
