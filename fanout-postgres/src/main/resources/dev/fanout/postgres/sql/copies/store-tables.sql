-- Stores which tables a rebuild has copied, in the transaction that creates the copies.
-- Writes: rebuild by primary key · Locks: that row
update ${schema}.rebuild r set tables = :tables::text[], tables_digest = :digest where r.no = :rebuild
