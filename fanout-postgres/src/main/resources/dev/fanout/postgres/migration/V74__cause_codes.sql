-- Keeps causes with different status codes apart.
--
-- Nodes of the previous release keep working. A trigger maintains code_key for them.

alter table ${schema}.parked_entity add column code_key bigint; -- with cause_key, identifies the group; null in rows from before this column

-- Hashes the status codes and SQLStates in the first line of a cause, which cause_key ignores like all numbers. Returns 0 for none.
-- MUST match Causes.CODE.
create function ${schema}.code_key(p_cause text) returns bigint
language plpgsql immutable strict as $$
begin
    return (select coalesce(pg_catalog.hashtextextended(pg_catalog.string_agg(m.code[1], ' '), 0), 0)
              from pg_catalog.regexp_matches(
                       pg_catalog.lower(pg_catalog.split_part(pg_catalog.left(p_cause, 1000), pg_catalog.chr(10), 1) collate "C"),
                       '(?:sql[ _]?state[^a-z0-9]{0,4}[0-9a-z]{5}'
                       '|(?:http(?:/[0-9.]+ )?|status|errno|ora-|(?:status|error|exit|response|result|reply)[ _-]?code)[^a-z0-9]{0,4}[0-9]{1,5}'
                       '|(?:(?:^|[^a-z])(?:code|smtp[a-z]*)|status|response|responded|answered|replied|tunnel failed, got'
                       '|(?:server|service|gateway|api|endpoint) returned)(?: was| is| with)?[^a-z0-9]{0,4}[45][0-9]{2}|error [45][0-9]{2}'
                       '|(?:^|[^0-9a-z_ #/=-] ?|(?:with|got|was|received|returned) )[45][0-9]{2}(?=] during | : [^a-z0-9]| +on [a-z]+ request|[ -][45][.][0-9]+[.]|[ :(-]{1,3}(?:bad.request'
                       '|unauthorized|payment.required|forbidden|not.found|method.not|not.acceptable|proxy.auth|request.time|conflict|gone'
                       '|length.required|precondition|(?:payload|content|request.entity|uri).too|unsupported.media|unprocessable|locked'
                       '|failed.dependency|too.many.requests|internal.server|not.implemented|bad.gateway|service.(?:temporarily.)?unavailable'
                       '|gateway.time|insufficient.storage|client error|server error)))(?![0-9a-z_])',
                       'g') m (code));
end
$$;

-- Stores the key, because the regular expression is too slow to run over all of a child's rows in each query. A generated column
-- would rewrite the table during the upgrade.
create function ${schema}.store_code_key() returns trigger language plpgsql as $$
begin
    new.code_key := ${schema}.code_key(new.cause);
    return new;
end
$$;

create trigger store_code_key before insert or update of cause on ${schema}.parked_entity
    for each row execute function ${schema}.store_code_key();

grant execute on function ${schema}.code_key, ${schema}.store_code_key to public;
