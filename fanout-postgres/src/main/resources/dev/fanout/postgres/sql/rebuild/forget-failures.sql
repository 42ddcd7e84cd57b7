-- Forgets what failed last of an attached child. MUST come before its attachment gets another number, which failures hang on.
-- Parameters: 1 child
-- Reads: attachment · Writes: failure · Locks: those rows · Index: attachment_child_key, failure_pkey
delete from ${schema}.failure f using ${schema}.attachment a where a.child = ? and f.attachment = a.no
