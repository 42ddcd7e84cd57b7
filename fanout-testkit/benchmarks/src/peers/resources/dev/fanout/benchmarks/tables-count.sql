-- Counts the rows of the stored history. The writer's row has a negative id.
select count(*) from purchase where id >= 0
