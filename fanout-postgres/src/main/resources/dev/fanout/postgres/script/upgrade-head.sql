-- Upgrades fanout's schema ${name} from version ${from}. Run it as the schema's owner or a superuser, in one transaction:
--   psql -1 -v ON_ERROR_STOP=1 -f this-file
-- Roles that can read, append or run today receive the matching privileges on the new objects.
-- The application can keep running. The script names the sessions that hold its locks, and waits up to ten minutes for them.

set transaction isolation level read committed;

do $$
declare
    installed text;
begin
    perform pg_catalog.pg_advisory_xact_lock(7236844, pg_catalog.hashtext('${schema}'));
    perform pg_catalog.set_config('fanout.upgrading_role', pg_catalog.current_setting('role'), true);
    -- New objects must have the same owner as the old ones, or that owner could not run the next upgrade.
    perform pg_catalog.set_config('role', pg_catalog.pg_get_userbyid(c.relowner), true)
       from pg_catalog.pg_class c where c.relnamespace = '${schema}'::regnamespace and c.relname = 'outbox';
    select pg_catalog.substring(script, '^V([0-9]+)__') into installed from ${schema}.flyway_schema_history
     where script ~ '^V[0-9]+__' order by installed_rank desc limit 1;
    if installed is distinct from '${from}' then
        raise exception 'schema ${name} is at version %, but this script upgrades from version ${from}', installed
            using hint = 'Generate the script with PostgresStore.upgradeScript("${name}", ' || installed || ').';
    end if;
end
$$;

