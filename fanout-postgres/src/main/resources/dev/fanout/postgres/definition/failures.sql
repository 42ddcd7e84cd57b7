-- Failures: the codes of stored causes, and the outcomes of discarded events.

-- Hashes the status codes and SQLStates in the first line of a cause, which cause_key ignores like all numbers. Returns 0 for none.
-- MUST match Causes.CODE.
create or replace function ${schema}.code_key(p_cause text) returns bigint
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
create or replace function ${schema}.store_code_key() returns trigger language plpgsql as $$
begin
    new.code_key := ${schema}.code_key(new.cause);
    return new;
end
$$;

-- Records a deleted item as discarded. An acknowledgement deletes only items in flight, and a sweep only those of removed instances.
-- An erasure locks the entity. It either waits for this lock and then removes the cause, or else none is stored.
create or replace function ${schema}.record_discarded_item() returns trigger language plpgsql as $$
declare
    v_cause text;
begin
    perform from ${schema}.entity t where t.no = old.entity_no and old.cause <> '' for share skip locked;
    if found then
        select pg_catalog.split_part(old.cause, pg_catalog.chr(10), 1) into v_cause from ${schema}.event e
         where e.entity_no = old.entity_no and e.version = old.version and e.headers -> 'fanout-erased' is null;
    end if;
    insert into ${schema}.event_outcome (entity_no, version, instance, outcome, cause)
    select old.entity_no, old.version, i.no, 'DISCARDED', v_cause
      from ${schema}.queue_instance i where i.no = old.instance and i.removed_at is null
    on conflict do nothing;
    return null;
end
$$;
