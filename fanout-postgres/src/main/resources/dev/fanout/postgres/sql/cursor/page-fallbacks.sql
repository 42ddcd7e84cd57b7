-- Lists the events that a child's fallback has handled before a position, newest first. The first columns are those of read-outcomes.sql.
-- Reads: event_outcome by event_outcome_fallback, entity by primary key · Locks: nothing
select null, o.version, o.outcome, o.attempts, (extract(epoch from o.decided_at) * 1000000)::bigint, o.cause, o.entity_no, t.tenant, t.type, t.id
  from ${schema}.event_outcome o
 cross join lateral (select k.tenant, k.type, k.id from ${schema}.entity k where k.no = o.entity_no limit 1) t
 where o.attachment = :attachment and o.outcome = 'FELL_BACK' and (o.decided_at, o.entity_no) < (:before_at::timestamptz, :before_entity)
 order by o.decided_at desc, o.entity_no desc limit :limit
