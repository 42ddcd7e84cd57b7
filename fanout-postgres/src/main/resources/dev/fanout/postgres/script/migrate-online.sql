-- Applies migrations while the application runs. A session that waits for a table lock makes later sessions wait behind it, so this
-- block takes all its locks first, within one short time limit, and otherwise releases them and tries again.
set local statement_timeout = 0;
do $fanout_upgrade$
declare
    -- The tables and views that the migrations alter, and the tables to which they add an index, a trigger or a reference.
    c_altered  constant text[] := '{${altered}}';
    c_extended constant text[] := '{${extended}}';
    c_give_up  constant timestamptz := pg_catalog.clock_timestamp() + interval '${patience} seconds';
    c_deadlock constant interval := pg_catalog.current_setting('deadlock_timeout');
    -- MUST be below deadlock_timeout: the server would abort an application's transaction that waits for this one.
    c_budget   constant interval := least(interval '700 milliseconds', c_deadlock * 0.7);
    v_kept     text[];
    v_misowned oid[];
    v_remedy   text;
    v_caller   name;
    v_order    regclass[];
    v_altered  regclass[];
    v_relation regclass;
    v_holders  text[];
    v_names    text;
    v_reported text[];
    v_until    timestamptz;
    v_attempts integer := 0;
begin
    if not (select pg_catalog.pg_has_role(c.relowner, 'usage') from pg_catalog.pg_class c where c.oid = '${schema}.outbox'::regclass) then
        raise insufficient_privilege using message = 'must be owner of the tables in schema ${name}';
    end if;
    -- An object that a superuser already owns stays, because it may need that role's privileges.
    select coalesce(pg_catalog.array_agg(m.name) filter (where m.of_superuser), '{}'),
           pg_catalog.array_agg(m.relation) filter (where not m.of_superuser and pg_catalog.pg_has_role(m.owner, 'usage'))
      into v_kept, v_misowned
      from (${misowned}
           ) m;
    -- A query locks a view before its tables.
    select coalesce(pg_catalog.array_agg(c.oid order by c.relkind <> 'v', c.oid), '{}'),
           coalesce(pg_catalog.array_agg(c.oid) filter (where c.relname = any (c_altered) or c.oid = any (v_misowned)), '{}')
      into v_order, v_altered
      from pg_catalog.pg_class c
     where c.relnamespace = '${schema}'::regnamespace and (c.relname = any (c_altered || c_extended) or c.oid = any (v_misowned));

    -- Migration V15 rewrites this table while it holds the locks.
    if ${from} < 15 and 'parked_entity' = any (c_altered) and exists (select from ${schema}.node)
       and exists (select from ${schema}.parked_entity offset 20000) then
        raise object_not_in_prerequisite_state using message = 'schema ${name} has more than 20000 parked entities, and appends would wait'
            ' while the upgrade rewrites them: requeue or discard them, or stop all nodes. If all have crashed, empty table ${name}.node';
    end if;

    loop
        -- Waits up to a second for the current holders to finish, without requesting a lock. Writers do not notice this.
        v_holders := null;
        for poll in 0 .. 20 loop
            perform pg_catalog.pg_stat_clear_snapshot();
            select pg_catalog.array_agg(h.transaction order by h.transaction), pg_catalog.string_agg(h.name, '; ' order by h.transaction)
              into v_holders, v_names
              from (select distinct on (l.virtualtransaction) l.virtualtransaction as transaction,
                           pg_catalog.format('%s holds %s on %s', case when l.pid is null then 'a prepared transaction' else
                               pg_catalog.format('pid %s (%s)', l.pid, pg_catalog.concat_ws(', ',
                                   nullif(a.backend_type, 'client backend'), 'user ' || a.usename,
                                   'application ' || nullif(a.application_name, ''), a.state, 'since ' || a.xact_start::timestamptz(0)))
                               end, l.mode, l.relation::regclass) as name
                      from pg_catalog.pg_locks l
                      left join pg_catalog.pg_stat_activity a on a.pid = l.pid
                     where l.database = (select d.oid from pg_catalog.pg_database d where d.datname = pg_catalog.current_database())
                       and l.relation = any (v_order::oid[]) and l.granted and l.pid is distinct from pg_catalog.pg_backend_pid()
                       and l.mode <> 'SIReadLock'
                       and (l.relation = any (v_altered::oid[]) or l.mode not in ('AccessShareLock', 'RowShareLock'))
                       -- A vacuum counts only after it has made an attempt fail.
                       and (l.mode <> 'ShareUpdateExclusiveLock' or l.relation = v_relation and v_until is null)
                       and (poll = 0 or l.virtualtransaction = any (v_holders))
                     order by l.virtualtransaction, l.relation) h;
            exit when v_holders is null;
            perform pg_catalog.pg_sleep(0.05);
        end loop;

        if v_holders is null then
            v_attempts := v_attempts + 1;
            v_until := null;
            begin
                -- This mode delays no reader or writer. The server cancels an autovacuum once it has blocked it for deadlock_timeout.
                perform pg_catalog.set_config('lock_timeout', (extract(epoch from c_deadlock) * 1000 + 2000)::bigint::text, true);
                foreach v_relation in array v_order loop
                    if (select c.relkind <> 'v' from pg_catalog.pg_class c where c.oid = v_relation) then
                        execute pg_catalog.format('lock table %s in share update exclusive mode', v_relation);
                    end if;
                end loop;

                v_until := pg_catalog.clock_timestamp() + c_budget;
                foreach v_relation in array v_order loop
                    perform pg_catalog.set_config(
                        'lock_timeout', greatest(1, extract(epoch from v_until - pg_catalog.clock_timestamp()) * 1000)::bigint::text, true);
                    -- LOCK TABLE on a view would also lock the view's tables. The ALTER VIEW changes nothing.
                    execute (select case when c.relkind = 'v' then pg_catalog.format('alter view %s owner to %s', v_relation, c.relowner::regrole)
                                         when v_relation = any (v_altered) then pg_catalog.format('lock table %s', v_relation)
                                         else pg_catalog.format('lock table %s in share row exclusive mode', v_relation) end
                               from pg_catalog.pg_class c where c.oid = v_relation);
                end loop;

                -- The migrations need no further lock. Their queries must use indexes, whatever the statistics say.
                v_relation := null;
                set local lock_timeout = '50ms';
                set local enable_seqscan = off;
                set local enable_bitmapscan = off;
                set local jit = off;
                execute $fanout_migrations$
${migrations}
$fanout_migrations$;
                -- The objects must belong to the tables' owner. A function would otherwise fail once this role loses its membership.
                -- The script's head has switched to that owner. Each of the two roles may be the only one that can transfer an object.
                for v_pass in 1..2 loop
                    select pg_catalog.string_agg(m.remedy, ' ') into v_remedy
                      from (${misowned}
                           ) m
                     where m.name <> all (v_kept) and pg_catalog.pg_has_role(m.owner, 'usage');
                    begin
                        execute coalesce(v_remedy, '');
                    exception when insufficient_privilege then
                        null; -- the doctor reports the owners
                    end;
                    exit when coalesce(pg_catalog.current_setting('fanout.upgrading_role', true), '') = '';
                    perform pg_catalog.set_config('role', pg_catalog.current_setting('fanout.upgrading_role'), true);
                end loop;
                return;
            exception
                when lock_not_available or deadlock_detected then
                    -- The holder may have waited for one of the earlier locks, so the next attempt takes this one first.
                    if v_relation is not null then
                        v_order := v_relation || pg_catalog.array_remove(v_order, v_relation);
                    end if;
                    v_names := 'overlapping transactions use ' || coalesce(v_relation::text, 'its tables');
                when insufficient_privilege then
                    -- The script runs as the tables' owner, so that new objects get its default privileges. That role cannot replace
                    -- what an earlier upgrade has left to another one, so the caller then runs the migrations, as a store does.
                    v_caller := coalesce(nullif(pg_catalog.current_setting('fanout.upgrading_role', true), ''), current_user);
                    v_caller := case v_caller when 'none' then session_user else v_caller end;
                    if v_caller = current_user or not pg_catalog.pg_has_role(v_caller, current_user, 'usage') then
                        raise using errcode = sqlstate, message = sqlerrm,
                            hint = 'If an earlier upgrade has left that object to another role, upgrade as that role or as a superuser.';
                    end if;
                    perform pg_catalog.set_config('role', pg_catalog.current_setting('fanout.upgrading_role'), true);
                when others then
                    -- Drops the error's context, which quotes all migrations.
                    raise using errcode = sqlstate, message = sqlerrm;
            end;
            perform pg_catalog.pg_sleep(least(v_attempts, 5) * (0.1 + 0.2 * pg_catalog.random()));
        elsif v_holders is distinct from v_reported then
            v_reported := v_holders;
            raise ${level} using errcode = 'lock_not_available', message = 'the upgrade of schema ${name} waits for locks: ' || v_names;
        end if;

        if pg_catalog.clock_timestamp() >= c_give_up then
            raise lock_not_available using message = 'the upgrade of schema ${name} did not get its locks: ' || v_names,
                hint = 'Nothing was changed. Upgrade again when those transactions have ended, or end them with pg_terminate_backend(pid).';
        end if;
    end loop;
end
$fanout_upgrade$;
