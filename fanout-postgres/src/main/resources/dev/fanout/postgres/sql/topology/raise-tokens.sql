-- Raises the fencing tokens of all of a child's partitions, including those never owned. MUST run in the transaction that
-- attaches or detaches the child, after the attachment is locked. A current owner can then no longer commit: its fence waits for
-- this transaction and finds a different token.
-- MUST NOT free the leases: an owner may be inside a handler call and would write to the store concurrently with its successor.
-- The owner reacquires or releases the lease after its worker stops; if it dies, other nodes detect that.
-- Parameters: 1 child
-- Reads: attachment, stream · Writes: lease by primary key · Locks: those rows by ascending resource, bytewise (as advance-many.sql does); waits for fences
insert into ${schema}.lease (resource, node, token)
select 'child/' || a.child || '/' || p.partition, null, 1
  from ${schema}.attachment a
  join ${schema}.stream s on s.no = a.stream
 cross join lateral pg_catalog.generate_series(0, s.partitions - 1) p (partition)
 where a.child = ?
 order by ('child/' || a.child || '/' || p.partition) collate "C"
on conflict (resource) do update set token = lease.token + 1, ended = true
