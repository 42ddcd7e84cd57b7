-- Ends a drill's comparison: schedules the generation for dropping, and marks the child if the drill found differences.
-- Parameters: 1 rebuild
-- Reads: rebuild · Writes: rebuild, attachment · Locks: those rows
-- Returns a row if the rebuild was comparing.
with ended as (
    update ${schema}.rebuild r set state = 'DROPPING' where r.no = ? and r.state = 'COMPARING' returning r.child, r.cause
), marked as (
    update ${schema}.attachment a set needs_rebuild = true, loss_accepted_at = null, declared = a.declared - 'promotion'
      from ended e
     where a.child = e.child and e.cause is not null
)
select e.child from ended e
