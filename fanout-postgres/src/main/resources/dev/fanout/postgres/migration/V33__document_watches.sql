-- Shows what each documents definition watches, also while no node runs.

-- The lookups of a definition, as its resolver last stored them. Only the command line and the console read them.
create table ${schema}.document_watch (
    definition      text not null,
    no              integer not null,
    fingerprint     text not null,   -- of the definition that has this lookup
    table_name      text not null,   -- as in SQL, with its schema
    key_columns     text[] not null, -- empty if a change refreshes all documents
    columns         text[] not null, -- an update of other columns causes no work
    lookup          text,            -- null if the key is the id, or is empty
    derived         boolean not null,
    missing_indexes text[] not null, -- CREATE INDEX statements
    primary key (definition, no)
);

-- One row per watched table and lookup. Hides the rows of a replaced definition, which a node of an earlier release leaves behind.
create view ${schema}.document_watches as
select w.definition, w.table_name, w.key_columns, w.columns, w.lookup, w.derived, w.missing_indexes
  from ${schema}.document_watch w
  join ${schema}.document_definition d on d.name = w.definition and d.fingerprint = w.fingerprint;

-- Existing readers and runners get what script/grants.sql gives them.
do $$
declare
    v_grant record;
begin
    for v_grant in
        select distinct g.privileges, case a.grantee when 0 then 'public' else a.grantee::regrole::text end as grantee
          from (values ('${schema}.lag'::regclass, 'SELECT', 'select on ${schema}.document_watches'),
                       ('${schema}.lease'::regclass, 'INSERT',
                        'select, insert, update, delete on ${schema}.document_watch')) g (relation, held, privileges)
          join pg_catalog.pg_class c on c.oid = g.relation
         cross join lateral pg_catalog.aclexplode(c.relacl) a
         where a.grantee <> c.relowner and a.privilege_type = g.held
    loop
        execute 'grant ' || v_grant.privileges || ' to ' || v_grant.grantee;
    end loop;
end
$$;
