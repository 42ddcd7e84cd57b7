-- Reads the requests to give up single events of a child.
-- Reads: event_discard by a range of the primary key; entity by primary key · Locks: nothing
select d.entity_no, t.tenant, t.type, t.id, d.version, d.partition, d.accepted
  from ${schema}.event_discard d
 cross join lateral (select k.tenant, k.type, k.id from ${schema}.entity k where k.no = d.entity_no limit 1) t
 where d.attachment = :attachment and d.epoch = :epoch
 order by d.entity_no, d.version
