-- Reads the registered nodes, of which a reset must not disturb those of other processes.
-- Parameters: none. Reads node.
SELECT id, name, heartbeat, (extract(epoch FROM lease_length) * 1000)::bigint, joined_at FROM {{schema}}.node
