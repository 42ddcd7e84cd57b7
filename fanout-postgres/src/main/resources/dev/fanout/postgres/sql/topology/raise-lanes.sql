-- Frees the leases of lanes and raises their fencing tokens, including leases never acquired. MUST run in the transaction that
-- stores a stream with tenant sequences: a relay that started earlier would publish its events without sequence numbers. Such
-- events commit after this transaction, so a relay that sees them fails its fence.
-- Parameters: 1 lanes (int[])
-- Writes: lease by primary key · Locks: those rows by ascending resource, bytewise (as advance-many.sql does); waits for fences
insert into ${schema}.lease (resource, node, token)
select 'lane/' || l.no, null, 1
  from unnest(?::integer[]) l (no)
 order by ('lane/' || l.no) collate "C"
on conflict (resource) do update set node = null, token = lease.token + 1
