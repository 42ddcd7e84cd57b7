-- Deletes a detached child's row, so that the child can be attached under a new number. The sweep later deletes its orphaned
-- cursors, gates and parked events.
-- Parameters: 1 child
-- Returns the child's store generation, declaration (without void gains), epoch, unaccepted need for a rebuild, and awaited
--   filters and types, if a row was deleted.
-- Writes: attachment · Locks: that row · Index: attachment_child_key
delete from ${schema}.attachment a where a.child = ? and a.detached_at is not null
returning a.generation, (a.declared || pg_catalog.jsonb_build_object('gains', ${include:open-gains a}))::text, a.epoch,
          a.needs_rebuild and (a.loss_accepted_at is null or a.missed or a.attached_at > a.loss_accepted_at),
          a.awaited_filters::text, a.awaited_types::text
