-- Ends the ownership of lanes: their leases become free, under higher tokens, those too that were never taken. MUST be in the transaction that
-- stores a stream which numbers the events of each tenant: a relay that began before knows of none, and would publish without numbers.
-- An event for that stream is committed later than this, so whoever sees it finds the other token at its fence.
-- Parameters: 1 lanes (int[])
-- Writes: lease by primary key · Locks: those rows by ascending resource, bytewise (as advance-many.sql does); waits for fences
insert into ${schema}.lease (resource, node, token)
select 'lane/' || l.no, null, 1
  from unnest(?::integer[]) l (no)
 order by ('lane/' || l.no) collate "C"
on conflict (resource) do update set node = null, token = lease.token + 1
