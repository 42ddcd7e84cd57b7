-- Deletes the outcomes of pruned events.
-- Requires: a common table expression "removed" with entity_no and version
pruned_outcomes as (
    delete from ${schema}.event_outcome u
     where u.ctid = any (array(
           select o.ctid from removed r
            cross join lateral (select k.ctid from ${schema}.event_outcome k
                                 where k.entity_no = r.entity_no and k.version = r.version offset 0) o
            where exists (select from ${schema}.event_outcome)))
)
