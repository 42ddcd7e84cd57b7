-- Removes a dead node, so that the next reset need not watch its heartbeat again. Its leases become free.
-- Parameters: 1 node. Writes node.
DELETE FROM {{schema}}.node WHERE id = ?
