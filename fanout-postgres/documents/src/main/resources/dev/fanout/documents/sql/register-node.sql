-- Records the declaration of the node that runs a child, and removes the nodes that have left. Does nothing if several nodes share the
-- child, because the caller could be any of them.
-- Parameters: 1 child · 2 declaration · 3 definition
-- Locks: the caller holds the definition's row
update ${schema}.document_definition d
   set nodes = d.nodes - array(select jsonb_object_keys(d.nodes) except select n.id::text from ${schema}.node n) || o.entry
  from (select jsonb_build_object(min(l.node)::text, p.declaration) as entry
          from (select ?::text, ?::text) p (child, declaration)
          join ${schema}.lease l on l.resource ^@ ('child/' || p.child || '/')
         group by p.declaration
        having count(distinct l.node) = 1) o
 where d.name = ? and not d.nodes @> o.entry
