-- Lists the entities that are parked for an instance, those parked longest first.
-- Parameters: 1 queue name · 2 tenant · 3 id · 4 limit
-- Returns the columns of search-parked.sql, without the last.
-- Reads: queue, queue_instance by queue_instance_id; queue_block, queue_undecided, entity and event by their keys · Locks: nothing
select t.tenant, t.type, t.id, w.version, e.id, b.cause, b.attempts, b.micros, b.micros, w.waiting
  from (select o.*, (date_part('epoch', o.tried_at) * 1000000)::bigint as micros
          from ${schema}.queue q
          join ${schema}.queue_instance i on i.queue = q.no and i.removed_at is null
          join ${schema}.queue_block o on o.instance = i.no and o.parked
         where q.name = ? and i.tenant = ? and i.id = ?
         order by o.tried_at, o.entity_no limit ?) b
 cross join lateral (select min(u.version) as version, count(*) as waiting from ${schema}.queue_undecided u
                      where u.instance = b.instance and u.entity_no = b.entity_no) w
 cross join lateral (select k.tenant, k.type, k.id from ${schema}.entity k where k.no = b.entity_no limit 1) t
 cross join lateral (select v.id from ${schema}.event v where v.entity_no = b.entity_no and v.version = w.version limit 1) e
 order by b.tried_at, b.entity_no
