-- Deletes an audit with its findings, and returns a row if it existed.
-- Parameters: 1 name
-- Writes: audit_run by primary key, audit_finding by a range of its primary key · Locks: those rows
delete from ${schema}.audit_run r where r.name = ? returning r.pass
