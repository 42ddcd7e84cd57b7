-- Shortens the set-up: this session checks no foreign keys.
set session_replication_role = replica
