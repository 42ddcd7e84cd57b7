-- Tells all nodes which children get no withdrawals. Writes and locks the definition only if they have changed.
-- Parameters: 1 children · 2 definition · 3 children
update ${schema}.document_definition set partial_children = ?::text[] where name = ? and partial_children is distinct from ?::text[]
