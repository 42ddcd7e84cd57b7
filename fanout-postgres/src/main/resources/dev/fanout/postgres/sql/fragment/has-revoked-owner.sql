-- Whether a node still holds a revoked lease on partition p.partition of the child of attachment a, also under a former name.
-- Reads: attachment (small); lease by primary key
exists (select from ${schema}.attachment named
          join ${schema}.lease held on held.resource = 'child/' || named.child || '/' || p.partition
         where pg_catalog.split_part(a.child, '@', 1) in (named.child, named.declared ->> 'renamedTo')
           and held.ended and held.node is not null)
