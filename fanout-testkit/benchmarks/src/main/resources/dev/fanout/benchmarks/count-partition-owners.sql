-- Counts the nodes that own a partition of a child.
select count(distinct node) from fanout.lease where resource like 'child/%'
