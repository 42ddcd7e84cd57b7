-- Waits for the transactions that attach a child to the stream or start a rebuild there, and keeps further ones waiting until this
-- transaction ends. A child whose attachment is uncommitted would otherwise start at records that are being removed, and lose them.
-- A queue could also find them in a node's cache, and enqueue them again. MUST precede remove-records.sql as a statement of its own,
-- so that either the removal sees the attachment or the attachment sees the removal.
-- Reads: stream · Locks: its row, shared · Index: stream_pkey
select from ${schema}.stream s where s.no = :stream for share
