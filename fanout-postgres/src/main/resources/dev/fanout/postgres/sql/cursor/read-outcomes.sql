-- Reads the events of an entity that a child has given up, by version. An accepted request stands in for a discard that no checkpoint
-- has recorded yet, or that release 0.12 has made.
-- Reads: event_outcome and event_discard by a range of the primary key; event by (entity_no, version) · Locks: nothing
select distinct on (n.version) null, n.version, n.outcome, n.attempts, (extract(epoch from n.decided_at) * 1000000)::bigint, n.cause
  from (select o.version, o.outcome, o.attempts, o.decided_at, o.cause
          from (select k.* from ${schema}.event_outcome k where k.entity_no = :entity offset 0) o
         where o.attachment = :attachment
        union all
        select d.version, 'DISCARDED', 0, null, null
          from ${schema}.event_discard d
         where d.attachment = :attachment and d.epoch = :epoch and d.entity_no = :entity and d.accepted
           and exists (select from ${schema}.event e where e.entity_no = d.entity_no and e.version = d.version offset 0)) n
 order by n.version, n.decided_at
