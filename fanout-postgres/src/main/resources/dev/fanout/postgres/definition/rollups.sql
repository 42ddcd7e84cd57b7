-- Rollups. The header of monitoring.sql explains how a view keeps its estimated cost low.

-- The totals, for people and for the application's own queries. The two ends are looked up only where they are asked for.
-- No LIMIT here: it would keep a caller's conditions from reaching the index. The range in HAVING lowers the estimated number of groups.
create or replace view ${schema}.rollup_total as
select p.rollup, p.tenant, p.group_id, sum(p.entities)::bigint as entities, sum(p.amount) as amount,
       (select min(m.amount) from ${schema}.rollup_member m
         where m.rollup = p.rollup and m.tenant = p.tenant and m.group_id = p.group_id) as lowest,
       (select max(m.amount) from ${schema}.rollup_member m
         where m.rollup = p.rollup and m.tenant = p.tenant and m.group_id = p.group_id) as highest
  from ${schema}.rollup_part p
 group by p.rollup, p.tenant, p.group_id
having sum(p.entities) between 1 and (select 9223372036854775807);
