-- Ends the history window of 7 days that earlier releases of the Spring Boot starter gave their default streams.
--
-- The schema does not say who set a window. This takes a window of exactly 7 days for the starter's if the stream is named after one of
-- its entity types, as DefaultStreams.nameOf names it, and has no documents. A process that declares the window sets it again when it
-- starts. The records of what was pruned stay.
--
-- Nodes of the previous release keep working. They read the policies before they prune, and set that window only on a new stream.

do $$
declare
    v_names text;
begin
    with changed as (
        update ${schema}.stream s set history = 'all'
         where s.history = '7d'
           and exists (select from pg_catalog.unnest(s.entity_types) t (type)
                        where s.name = pg_catalog.regexp_replace(
                                           pg_catalog.regexp_replace(t.type, '[^A-Za-z0-9_.:-]', '-', 'g'), '^[_.:-]', 'x'))
           and not exists (select from ${schema}.document_definition d where d.name = s.name)
        returning s.name
    )
    select pg_catalog.string_agg(c.name, ', ' order by c.name) into v_names from changed c;
    if v_names is not null then
        -- The session's setting must not hide the only record of the change.
        set local client_min_messages = warning;
        raise warning 'the streams [%] now keep their whole history instead of 7 days, which was the default of the Spring Boot'
            ' starter. A process that declares 7 days sets them again when it starts. If you had set that window by command, run'
            ' `fanout history-policy STREAM 7d` again', v_names;
    end if;
end
$$;
