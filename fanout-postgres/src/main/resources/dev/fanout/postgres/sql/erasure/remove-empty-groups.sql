-- Deletes the rollup parts of a tenant that cancel each other out, and so keep only the name of an empty group.
-- Parameters: 1 tenant
-- Reads: rollup_part by rollup_part_negative, and those groups by primary key
-- Writes: rollup_part · Locks: the parts of empty groups, without waiting
-- MUST add up the parts again once they are locked: a delivery may have replaced one, and only a sum of zero can be deleted.
with empty as materialized (
    select g.rollup, g.tenant, g.group_id
      from (select distinct p.rollup, p.tenant, p.group_id from ${schema}.rollup_part p where p.tenant = ? and p.entities <= 0 offset 0) g
     where (select sum(o.entities) from ${schema}.rollup_part o
             where o.rollup = g.rollup and o.tenant = g.tenant and o.group_id = g.group_id) = 0
), locked as materialized (
    select p.*
      from empty e
     cross join lateral (select o.ctid, o.rollup, o.group_id, o.entities, o.amount from ${schema}.rollup_part o
                          where o.rollup = e.rollup and o.tenant = e.tenant and o.group_id = e.group_id
                            for update skip locked) p
)
delete from ${schema}.rollup_part t
 where t.ctid = any (array(
       select s.ctid
         from (select l.ctid, sum(l.entities) over whole as entities, sum(l.amount) over whole as amount
                 from locked l
               window whole as (partition by l.rollup, l.group_id)) s
        where s.entities = 0 and s.amount = 0))
