
-- Three roles without login. Make the application's role a member: grant ${roles}_appender to <role>.
do $$
begin
    if not exists (select from pg_catalog.pg_roles where rolname = '${roles}_reader') then
        create role ${roles}_reader nologin;
    end if;
    if not exists (select from pg_catalog.pg_roles where rolname = '${roles}_appender') then
        create role ${roles}_appender nologin;
    end if;
    if not exists (select from pg_catalog.pg_roles where rolname = '${roles}_runner') then
        create role ${roles}_runner nologin;
    end if;
end
$$;
grant ${roles}_reader to ${roles}_appender;
grant ${roles}_appender to ${roles}_runner;

-- A reader sees progress and lag, but no appended data except which entities lag. To see when other roles' transactions began, it
-- also needs:
-- grant pg_read_all_stats to ${roles}_reader.
grant usage on schema ${schema} to ${roles}_reader;
grant select on ${schema}.lag, ${schema}.divergence, ${schema}.audit, ${schema}.blockers, ${schema}.progress, ${schema}.backlog
   to ${roles}_reader;
grant select on ${schema}.problem, ${schema}.size_sample to ${roles}_reader;
grant execute on function ${schema}.span to ${roles}_reader;

-- An appender appends events and finds entities. The first runner to start stores the streams and children.
grant select on ${schema}.flyway_schema_history, ${schema}.stream, ${schema}.attachment, ${schema}.tenant_work to ${roles}_appender;
grant select, insert, update on ${schema}.entity to ${roles}_appender;
grant select, insert on ${schema}.event to ${roles}_appender;
grant insert on ${schema}.outbox to ${roles}_appender;
grant select, insert, update, delete on ${schema}.problem to ${roles}_appender;
grant usage on all sequences in schema ${schema} to ${roles}_appender;
grant execute on all functions in schema ${schema} to ${roles}_appender;

-- An appender also reads lag and waits for children; both are read-only.
grant select on ${schema}.node, ${schema}.lease, ${schema}.incarnation, ${schema}.frontier, ${schema}.cursor, ${schema}.gate,
   ${schema}.parked_entity, ${schema}.parked_event, ${schema}.failure, ${schema}.tenant_log, ${schema}.rebuild, ${schema}.rebuild_place,
   ${schema}.rebuild_request, ${schema}.pruned, ${schema}.pruned_type, ${schema}.compacted, ${schema}.event_discard to ${roles}_appender;
grant select on ${schema}.history_horizon, ${schema}.history_scan, ${schema}.kept_event, ${schema}.expired_entity to ${roles}_appender;

-- A runner also publishes, delivers, and takes part in the election.
grant insert, update, delete on ${schema}.stream, ${schema}.attachment to ${roles}_runner;
grant select, delete on ${schema}.outbox to ${roles}_runner;
grant select, insert, delete on ${schema}.log, ${schema}.tenant_log to ${roles}_runner;
grant select, insert, delete on ${schema}.frontier, ${schema}.cursor, ${schema}.gate to ${roles}_runner;
grant select, insert, update, delete on ${schema}.parked_entity, ${schema}.parked_event, ${schema}.event_discard to ${roles}_runner;
grant select, insert, update, delete on ${schema}.rebuild, ${schema}.rebuild_place, ${schema}.pruned, ${schema}.compacted to ${roles}_runner;
grant insert, update, delete on ${schema}.rebuild_request to ${roles}_runner;
grant select, insert, delete on ${schema}.predecessor to ${roles}_runner;
grant delete on ${schema}.event, ${schema}.entity to ${roles}_runner; -- to prune the history
grant update on ${schema}.event to ${roles}_runner; -- to erase
grant select, insert, update on ${schema}.erasure, ${schema}.erasure_counter to ${roles}_runner;
grant select, insert on ${schema}.erased_type, ${schema}.pruned_type, ${schema}.child_filter to ${roles}_runner;
grant select, insert, delete on ${schema}.queue_receipt to ${roles}_runner;
grant select, insert, delete on ${schema}.log_chunk to ${roles}_runner;
grant select, insert, update on ${schema}.expired_type to ${roles}_runner;
grant select, insert, update, delete on ${schema}.history_horizon, ${schema}.history_scan, ${schema}.kept_event, ${schema}.expired_entity
   to ${roles}_runner;
grant select on ${schema}.queue_receipt_gap to ${roles}_runner;
grant insert, delete on ${schema}.size_sample to ${roles}_runner;
grant select, insert on ${schema}.incarnation to ${roles}_runner;
grant select, insert, update, delete on ${schema}.failure to ${roles}_runner;
grant select, insert, update, delete on ${schema}.node, ${schema}.lease to ${roles}_runner;
grant select, insert, update, delete on ${schema}.queue_delivered to ${roles}_runner;
grant select, insert, update, delete on ${schema}.queue_behind to ${roles}_runner;
grant insert, delete on ${schema}.queue_block, ${schema}.queue_undecided to ${roles}_runner;
grant update on ${schema}.queue_undecided to ${roles}_runner; -- to move them at a barrier
grant delete on ${schema}.queue, ${schema}.queue_instance to ${roles}_runner;

-- Appenders and runners both register queue instances and consume their items.
grant select, insert, update on ${schema}.queue, ${schema}.queue_instance to ${roles}_appender;
grant select, insert on ${schema}.queue_behind to ${roles}_appender;
grant select, update on ${schema}.queue_block to ${roles}_appender;
grant select, delete on ${schema}.queue_undecided to ${roles}_appender;
grant select on ${schema}.log to ${roles}_appender; -- to find where an instance starts
grant select, insert, update, delete on ${schema}.queue_item, ${schema}.queue_flight, ${schema}.queue_held
   to ${roles}_appender;
grant select, insert, update, delete on ${schema}.rollup_member, ${schema}.rollup_part to ${roles}_runner;
grant select on ${schema}.rollup_total to ${roles}_appender;

-- Documents. The role that owns their triggers must be an appender.
grant select on ${schema}.document_status, ${schema}.document_refreshes, ${schema}.document_failures, ${schema}.document_problems
   to ${roles}_reader;
grant select on ${schema}.document_definition, ${schema}.document_id to ${roles}_appender;
grant insert on ${schema}.document_missed to ${roles}_appender;
grant select on ${schema}.withdrawal to ${roles}_appender;
grant select, insert, delete on ${schema}.withdrawal to ${roles}_runner;
grant select on ${schema}.document_orphans, ${schema}.document_watches to ${roles}_reader;
grant select, insert, update, delete on ${schema}.document_watch to ${roles}_runner;
grant insert on ${schema}.document_change to ${roles}_appender;
grant select on ${schema}.document_change_definitions, ${schema}.document_orphans to ${roles}_runner;
grant select, insert, update, delete on ${schema}.document_sweep, ${schema}.document_difference to ${roles}_runner;
grant select, insert, delete on ${schema}.document_change, ${schema}.document_frontier to ${roles}_runner;
grant select, insert, update, delete on ${schema}.document_definition, ${schema}.document_source, ${schema}.document_warning,
   ${schema}.document_id, ${schema}.document_failure, ${schema}.document_job, ${schema}.document_page, ${schema}.document_missed
   to ${roles}_runner;

-- Audits. A reader sees the keys of wrong entries and the names of their differing fields.
grant select on ${schema}.audit_status, ${schema}.audit_findings to ${roles}_reader;
grant select, insert, update, delete on ${schema}.audit_run, ${schema}.audit_finding to ${roles}_runner;

-- Outcomes of events. An appender discards queue items, and traces them.
grant select, insert on ${schema}.event_outcome to ${roles}_appender;
grant update, delete on ${schema}.event_outcome to ${roles}_runner;
grant select on ${schema}.queue_delivered, ${schema}.queue_receipt to ${roles}_appender;

-- Rate limits. An appender consumes queues and removes their instances.
grant select on ${schema}.rate_limits to ${roles}_reader;
grant select, insert, update, delete on ${schema}.rate_limit, ${schema}.rate_schedule to ${roles}_appender;

-- Timers. A reader sees their keys, entities and due times.
grant select on ${schema}.timers to ${roles}_reader;
grant select, insert, update, delete on ${schema}.timer, ${schema}.timer_caller, ${schema}.ignored_append to ${roles}_appender, ${roles}_runner;

-- A runner terminates the backend of a dead runner that blocks it. This is allowed within one login role. If runners log in as
-- different roles, also run:
-- grant pg_signal_backend to ${roles}_runner.
