-- Removes free leases of children that are not attached, or of partitions that their stream does not have. Only on the primary.
-- Their tokens restart if the child is attached again; the epoch then fences off a previous owner.
-- Parameters: 1 row limit
-- Reads: attachment, stream · Writes: lease (small) · Locks: those rows, skipping locked ones
delete from ${schema}.lease
 where resource in (
    select l.resource
      from ${schema}.lease l
     where l.node is null
       and l.resource like 'child/%'
       and not pg_catalog.pg_is_in_recovery()
       and not exists (select from ${schema}.attachment a
                         join ${schema}.stream s on s.no = a.stream
                        where a.child = pg_catalog.split_part(l.resource, '/', 2) and a.detached_at is null
                          and pg_catalog.split_part(l.resource, '/', 3)::integer < s.partitions)
     limit ?
       for update of l skip locked)
