-- Replaces a definition's warnings. Writes nothing if they are the same.
-- Stores advice as a warning, as in the existing rows and as the previous release does. The kind tells the two apart.
with p (definition) as (select :definition::text),
wanted as (select w.kind, pg_catalog.replace(w.severity, 'ADVICE', 'WARNING') as severity, w.cause, w.remedy
             from unnest(:kinds::text[], :severities::text[], :causes::text[], :remedies::text[]) w (kind, severity, cause, remedy)),
removed as (
    delete from ${schema}.document_warning s using p where s.definition = p.definition and s.kind not in (select kind from wanted)
)
insert into ${schema}.document_warning
select * from p, wanted except select * from ${schema}.document_warning
on conflict (definition, kind) do update set severity = excluded.severity, cause = excluded.cause, remedy = excluded.remedy
