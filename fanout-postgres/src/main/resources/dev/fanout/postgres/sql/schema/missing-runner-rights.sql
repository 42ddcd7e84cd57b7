-- Lists the privileges that a started node lacks: one row for each right, as a GRANT would name it.
-- Parameters: none
-- Reads: catalogs · Locks: nothing · Index: none needed
select n.privilege || ' on ' || n.what as missing
  from (values
           ('select', 'outbox'), ('delete', 'outbox'),
           ('select', 'log'), ('insert', 'log'),
           ('select', 'tenant_log'), ('insert', 'tenant_log'), ('delete', 'tenant_log'),
           ('select', 'frontier'), ('insert', 'frontier'), ('delete', 'frontier'),
           ('select', 'cursor'), ('insert', 'cursor'), ('delete', 'cursor'),
           ('select', 'gate'), ('insert', 'gate'), ('delete', 'gate'),
           ('select', 'failure'), ('insert', 'failure'), ('update', 'failure'), ('delete', 'failure'),
           ('select', 'parked_event'), ('insert', 'parked_event'), ('update', 'parked_event'), ('delete', 'parked_event'),
           ('select', 'event_discard'), ('insert', 'event_outcome'), ('select', 'progress'), ('select', 'backlog'),
           ('select', 'rebuild'), ('insert', 'rebuild'), ('update', 'rebuild'), ('delete', 'rebuild'),
           ('select', 'rebuild_request'), ('update', 'rebuild_request'),
           ('select', 'rebuild_place'), ('insert', 'rebuild_place'), ('delete', 'rebuild_place'), ('select', 'pruned'),
           ('select', 'predecessor'), ('insert', 'predecessor'), ('delete', 'predecessor'),
           ('select', 'incarnation'), ('insert', 'incarnation'),
           ('select', 'node'), ('insert', 'node'), ('update', 'node'), ('delete', 'node'),
           ('select', 'lease'), ('insert', 'lease'), ('update', 'lease'),
           ('select', 'queue_instance'), ('insert', 'queue_item'), ('update', 'queue_item'),
           ('insert', 'queue_delivered'), ('update', 'queue_delivered'),
           ('insert', 'queue_block'), ('delete', 'queue_block'), ('insert', 'queue_undecided'),
           ('insert', 'queue_behind'), ('update', 'queue_behind'), ('delete', 'queue_behind')
       ) n (privilege, what)
 where not pg_catalog.has_table_privilege('${schema}.' || n.what, n.privilege)
