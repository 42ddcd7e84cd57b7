-- Inserts a rebuild. MUST run after its attachment's cursors are created, so that an entity created later has no event before
-- those cursors.
-- Parameters: 1 child · 2 form · 3 state · 4 effects? · 5 event count · 6 highest previous generation · 7 attachment
-- Reads: attachment by primary key; entity, one index probe · Writes: rebuild · Locks: the new row
insert into ${schema}.rebuild (child, attachment, generation, form, state, effects, last_entity, events, copies)
select ?, a.no, a.generation, ?, ?, ?,
       coalesce((select t.no from ${schema}.entity t order by t.no desc limit 1), 0), ?, greatest(a.generation, ?)
  from ${schema}.attachment a
 where a.no = ?
