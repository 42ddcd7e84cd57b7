-- Records that a rebuild's copies are no longer needed. MUST commit with the replacement of the live rows, or a second one would
-- undo later deliveries. :pending says that no process has been told of the new rows yet.
-- Writes: rebuild by primary key · Locks: that row
update ${schema}.rebuild r set activated = true, activation_pending = :pending where r.no = :rebuild
