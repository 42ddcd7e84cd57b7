-- Reads the total of one group of a rollup.
-- Parameters: 1 rollup · 2 tenant · 3 group
-- Reads: rollup_total, that is the group's parts by the primary key, and the two ends of rollup_member_amount · Locks: nothing
-- Returns no row if nothing is in the group.
select t.entities, t.amount, t.lowest, t.highest
  from ${schema}.rollup_total t
 where t.rollup = ? and t.tenant = ? and t.group_id = ?
