-- Adds and removes the ids of existing documents, and keeps their count.
-- Parameters: 1 definition · 2 new or moved ids · 3 their tenants · 4 definition · 5 deleted ids · 6 change of the count · 7 definition
with stored as (
    insert into ${schema}.document_id (definition, id, tenant)
    select ?, i.id, i.tenant from unnest(?::text[], ?::text[]) i (id, tenant)
    on conflict (definition, id) do update set tenant = excluded.tenant
), removed as (
    delete from ${schema}.document_id where definition = ? and id = any (?::text[])
)
update ${schema}.document_definition set documents = documents + ? where name = ?
