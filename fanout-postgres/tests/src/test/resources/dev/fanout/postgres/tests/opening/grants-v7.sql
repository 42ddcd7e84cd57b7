-- The roles and privileges that PostgresStore.script gave a schema at version 7.

do $$
begin
    if not exists (select from pg_catalog.pg_roles where rolname = '${name}_reader') then
        create role ${name}_reader nologin;
    end if;
    if not exists (select from pg_catalog.pg_roles where rolname = '${name}_appender') then
        create role ${name}_appender nologin;
    end if;
    if not exists (select from pg_catalog.pg_roles where rolname = '${name}_runner') then
        create role ${name}_runner nologin;
    end if;
end
$$;
grant ${name}_reader to ${name}_appender;
grant ${name}_appender to ${name}_runner;

grant usage on schema ${schema} to ${name}_reader;
grant select on ${schema}.lag, ${schema}.divergence, ${schema}.audit, ${schema}.blockers, ${schema}.progress, ${schema}.backlog
   to ${name}_reader;
grant execute on function ${schema}.span to ${name}_reader;

grant select on ${schema}.flyway_schema_history, ${schema}.stream, ${schema}.attachment, ${schema}.tenant_work to ${name}_appender;
grant select, insert, update on ${schema}.entity to ${name}_appender;
grant select, insert on ${schema}.event to ${name}_appender;
grant insert on ${schema}.outbox to ${name}_appender;
grant usage on all sequences in schema ${schema} to ${name}_appender;
grant execute on all functions in schema ${schema} to ${name}_appender;

grant select on ${schema}.node, ${schema}.lease, ${schema}.incarnation, ${schema}.frontier, ${schema}.cursor, ${schema}.gate,
   ${schema}.parked_entity, ${schema}.parked_event, ${schema}.failure, ${schema}.tenant_log, ${schema}.rebuild, ${schema}.rebuild_place,
   ${schema}.pruned to ${name}_appender;

grant insert, update, delete on ${schema}.stream, ${schema}.attachment to ${name}_runner;
grant select, delete on ${schema}.outbox to ${name}_runner;
grant select, insert, delete on ${schema}.log, ${schema}.tenant_log to ${name}_runner;
grant select, insert, delete on ${schema}.frontier, ${schema}.cursor, ${schema}.gate to ${name}_runner;
grant select, insert, update, delete on ${schema}.parked_entity, ${schema}.parked_event to ${name}_runner;
grant select, insert, update, delete on ${schema}.rebuild, ${schema}.rebuild_place, ${schema}.pruned to ${name}_runner;
grant select, insert, delete on ${schema}.predecessor to ${name}_runner;
grant delete on ${schema}.event to ${name}_runner;
grant select, insert on ${schema}.incarnation to ${name}_runner;
grant select, insert, update, delete on ${schema}.failure to ${name}_runner;
grant select, insert, update, delete on ${schema}.node, ${schema}.lease to ${name}_runner;
grant select, insert, update, delete on ${schema}.queue_delivered to ${name}_runner;
grant select, insert, update, delete on ${schema}.queue_behind to ${name}_runner;
grant insert, delete on ${schema}.queue_block, ${schema}.queue_undecided to ${name}_runner;
grant delete on ${schema}.queue, ${schema}.queue_instance to ${name}_runner;

grant select, insert, update on ${schema}.queue, ${schema}.queue_instance to ${name}_appender;
grant select, insert on ${schema}.queue_behind to ${name}_appender;
grant select, update on ${schema}.queue_block to ${name}_appender;
grant select, delete on ${schema}.queue_undecided to ${name}_appender;
grant select on ${schema}.log to ${name}_appender;
grant select, insert, update, delete on ${schema}.queue_item, ${schema}.queue_flight, ${schema}.queue_held
   to ${name}_appender;
grant select, insert, update, delete on ${schema}.rollup_member, ${schema}.rollup_part to ${name}_runner;
grant select on ${schema}.rollup_total to ${name}_appender;

