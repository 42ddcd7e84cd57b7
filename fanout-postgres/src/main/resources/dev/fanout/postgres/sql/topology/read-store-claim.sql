-- Reads what this database knows of its right to a child's external store: Promotions.StoreClaim.
-- Parameters: 1 child
-- Reads: attachment by attachment_child_key; cursor by primary key, only until the store has an id · Locks: nothing
-- Returns one row, also for a child that is not attached.
select d.name, coalesce(a.store_writer, ''), coalesce(a.last_store_id, a.store_id, ''),
       case when a.store_id is null
            then exists (select from ${schema}.cursor c where c.attachment = a.no and c.applied > 0) end is true,
       (a.takeover_by = d.name) is true
  from ${schema}.identify_database() d (name)
  left join ${schema}.attachment a on a.child = ?
