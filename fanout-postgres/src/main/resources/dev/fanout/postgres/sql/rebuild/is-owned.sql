-- Returns whether every partition of a child has an owner and no stale worker remains.
-- Parameters: 1 child
-- Reads: attachment, stream; lease by primary key · Locks: nothing
select not exists (select from ${schema}.attachment a
                     join ${schema}.stream s on s.no = a.stream
                    cross join lateral pg_catalog.generate_series(0, s.partitions - 1) p (partition)
                     left join ${schema}.lease l on l.resource = 'child/' || a.child || '/' || p.partition
                    where a.child = ? and (l.node is null or l.ended))
