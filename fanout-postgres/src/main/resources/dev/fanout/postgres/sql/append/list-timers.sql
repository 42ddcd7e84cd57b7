-- Lists the timers of one scope. Only that scope's branch runs. It reads the view, so that the reader's role may run it.
-- Reads: timer, a prefix of timer_fire_at, timer_refused or the primary key, or by timer_entity; the concatenation rules out the
--   primary key · Locks: nothing
select t.tenant, t.key, t.entity_type, t.entity_id, t.attempts, t.cause,
       (extract(epoch from t.due_at) * 1000000)::bigint as due_micros,
       (extract(epoch from t.next_attempt_at) * 1000000)::bigint as next_attempt_micros
  from ((select * from ${schema}.timers where :scope::text = 'ALL' order by next_attempt_at limit :rows)
        union all
        (select * from ${schema}.timers where :scope::text = 'REFUSED' and cause is not null order by due_at limit :rows)
        union all
        (select * from ${schema}.timers where :scope::text = 'TENANT' and tenant = :tenant order by key limit :rows)
        union all
        (select * from ${schema}.timers where :scope::text = 'KEY' and tenant = :tenant and key = any (:names::text[]))
        union all
        (select * from ${schema}.timers
          where :scope::text = 'ENTITY' and entity_id = any (:names::text[]) and entity_type = :entity_type
            and tenant || '' = :tenant)) t
 order by case :scope::text when 'TENANT' then null when 'REFUSED' then t.due_at else t.next_attempt_at end, t.tenant, t.key
 limit :rows
