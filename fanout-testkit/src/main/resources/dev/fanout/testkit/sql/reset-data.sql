-- Deletes everything that events have caused, and the children's attachments, which the engine then registers again.
-- Keeps stream, queue, queue_instance, rate_limit, node, lease, incarnation and the migrations.
-- ResetBetweenTestsTest compares both lists with the catalog.
-- Names each table, because the application may have tables in the same schema.
-- Parameters: none. Locks: the tables. The timeout is below deadlock_timeout, so a reader is never aborted in favour of this.
SET LOCAL lock_timeout = '200ms';
TRUNCATE {{schema}}.entity, {{schema}}.event, {{schema}}.outbox, {{schema}}.log, {{schema}}.tenant_log, {{schema}}.log_chunk,
         {{schema}}.frontier, {{schema}}.timer, {{schema}}.attachment, {{schema}}.child_filter, {{schema}}.cursor,
         {{schema}}.gate, {{schema}}.parked_entity, {{schema}}.parked_event, {{schema}}.failure, {{schema}}.problem,
         {{schema}}.event_discard, {{schema}}.queue_item, {{schema}}.queue_held, {{schema}}.queue_block, {{schema}}.queue_undecided,
         {{schema}}.queue_flight, {{schema}}.queue_behind, {{schema}}.queue_delivered, {{schema}}.queue_receipt,
         {{schema}}.queue_receipt_gap, {{schema}}.rebuild, {{schema}}.rebuild_place, {{schema}}.rebuild_request,
         {{schema}}.predecessor, {{schema}}.erasure, {{schema}}.erasure_counter, {{schema}}.erased_type, {{schema}}.expired_type,
         {{schema}}.history_horizon, {{schema}}.history_scan, {{schema}}.kept_event, {{schema}}.expired_entity,
         {{schema}}.pruned, {{schema}}.pruned_type, {{schema}}.compacted, {{schema}}.document_change, {{schema}}.document_frontier,
         {{schema}}.document_sweep, {{schema}}.document_difference, {{schema}}.document_id, {{schema}}.document_failure,
         {{schema}}.document_page, {{schema}}.document_definition, {{schema}}.document_source, {{schema}}.document_watch,
         {{schema}}.document_warning, {{schema}}.document_job, {{schema}}.document_missed, {{schema}}.rollup_member,
         {{schema}}.rollup_part, {{schema}}.audit_run, {{schema}}.audit_finding, {{schema}}.rate_schedule, {{schema}}.size_sample,
         {{schema}}.ignored_append, {{schema}}.timer_caller, {{schema}}.withdrawal, {{schema}}.event_outcome;
UPDATE {{schema}}.queue_instance SET lost = 0, discarded = 0, late = false;
INSERT INTO {{schema}}.queue_flight (instance, step, floor, items, until)
SELECT no, 0, 0, '{}', '{}' FROM {{schema}}.queue_instance
