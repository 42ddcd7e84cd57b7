-- Keeps every node from backfilling some children, also a node whose version of the definition does not list them as partial.
-- Parameters: 1 children
-- Locks: their attachments, the first time only
update ${schema}.attachment set declared = declared - 'new' where child = any (?::text[]) and declared @> '{"new": true}'
