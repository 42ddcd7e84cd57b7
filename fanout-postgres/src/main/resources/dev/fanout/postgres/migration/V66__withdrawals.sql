-- Stores which events of documents a reader receives as deletions, because the document has left its filter.
--
-- Nodes of the previous release keep working. They know no withdrawals, so none is added for a reader that such a node may serve.

-- The events of documents that a child, a child stream or a queue instance receives as deletions. Pruning removes a row with its event.
create table ${schema}.withdrawal (
    entity_no   bigint not null,
    version     bigint not null,
    reader      bigint not null, -- the number of the attachment, stream or instance
    reader_kind text not null check (reader_kind in ('child', 'stream', 'instance')),
    primary key (entity_no, version, reader_kind, reader)
);

alter table ${schema}.document_definition add column partial_children text[]; -- they get no withdrawals; while it is null, no child does

-- Existing roles get what script/grants.sql gives them: the same rights as on gate.
do $$
declare
    v_right record;
begin
    for v_right in
        select distinct a.privilege_type, case a.grantee when 0 then 'public' else a.grantee::regrole::text end as grantee
          from pg_catalog.pg_class c
         cross join lateral pg_catalog.aclexplode(c.relacl) a
         where c.oid = '${schema}.gate'::regclass and a.grantee <> c.relowner and a.privilege_type in ('SELECT', 'INSERT', 'DELETE')
    loop
        execute 'grant ' || v_right.privilege_type || ' on ${schema}.withdrawal to ' || v_right.grantee;
    end loop;
end
$$;
