-- Reads a value that changes whenever cached events may be stale: data_stamp in V8. Sent in the round trip of a claim.
-- Parameters: none
-- Reads: incarnation by primary key, backward; pg_database · Locks: nothing
select ${schema}.data_stamp()
