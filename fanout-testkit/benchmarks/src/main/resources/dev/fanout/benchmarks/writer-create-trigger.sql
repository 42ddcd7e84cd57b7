-- Appends an event for each updated row of the application's table. The caller replaces {{payload}} with JSON.
-- As a trigger argument the payload is parsed on every call, like the parameter of an append.
create function thing_changed() returns trigger language plpgsql as $$
begin
    perform fanout.emit('thing', new.id, 'thing.changed', tg_argv[0]::jsonb);
    return null;
end
$$;
create trigger thing_changed after update on thing for each row execute function thing_changed('{{payload}}')
