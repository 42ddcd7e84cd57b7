-- Records that some instances have begun to fail, or that they work again.
-- Parameters: 1 whether they fail · 2 instances (bigint[])
-- Reads, writes: queue_instance by primary key · Locks: the rows that change, in the order of register-instances.sql
with request as materialized (
    select ?::boolean as fails, ?::bigint[] as instances
)
update ${schema}.queue_instance i
   set failing_since = case when i.failing_since is null then now() end
 where i.no = any (array(
       select k.no from ${schema}.queue_instance k
        where k.no = any ((select r.instances from request r)::bigint[]) and (k.failing_since is null) = (select r.fails from request r)
        order by k.no for no key update))
