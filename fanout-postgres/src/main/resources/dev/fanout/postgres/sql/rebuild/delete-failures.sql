-- Deletes an attached child's last failures. MUST run before the attachment is renumbered, because failures reference its number.
-- Parameters: 1 child
-- Reads: attachment · Writes: failure · Locks: those rows · Index: attachment_child_key, failure_pkey
delete from ${schema}.failure f using ${schema}.attachment a where a.child = ? and f.attachment = a.no
