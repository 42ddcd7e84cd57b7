-- Stores a rebuild. MUST come after the cursors of its attachment: an entity that is not there yet has no event that was published before them.
-- Parameters: 1 child · 2 form · 3 state · 4 effects? · 5 how many events there are · 6 the highest number of a copy before · 7 attachment
-- Reads: attachment by primary key; entity, one probe of its · Writes: rebuild · Locks: the new row
insert into ${schema}.rebuild (child, attachment, generation, form, state, effects, last_entity, events, copies)
select ?, a.no, a.generation, ?, ?, ?,
       coalesce((select t.no from ${schema}.entity t order by t.no desc limit 1), 0), ?, greatest(a.generation, ?)
  from ${schema}.attachment a
 where a.no = ?
