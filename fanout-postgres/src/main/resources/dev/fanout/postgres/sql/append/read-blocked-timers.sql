-- Returns each entity's first due timer, and of those the oldest for each lock holder. A row's xmax names its last locker.
-- While the timer is locked, only its holder counts, because every claim then locks the entity in vain.
-- Parameters: none
-- Reads: timer, up to 10,000 entries of timer_fire_at; entity by its unique key; pg_locks · Locks: nothing
select distinct on (holder) t.tenant, t.key, t.entity_type, t.entity_id,
       case when t.locker <> '0' and t.locker in (select l.transactionid::text from pg_catalog.pg_locks l) then t.locker
            else pg_catalog.concat(t.locker, '/', (select k.xmax::text from ${schema}.entity k
                                                    where k.tenant = t.tenant and k.type = t.entity_type and k.id = t.entity_id))
       end as holder
  from (select distinct on (d.tenant, d.entity_type, d.entity_id) d.*
          from (select o.tenant, o.key, o.entity_type, o.entity_id, o.due_at, o.fire_at, o.ctid as place, o.xmax::text as locker
                  from ${schema}.timer o
                 where o.fire_at <= pg_catalog.statement_timestamp() order by o.fire_at limit 10000) d
         order by d.tenant, d.entity_type, d.entity_id, d.due_at, d.fire_at, d.place) t
 order by holder, t.due_at, t.tenant, t.key
