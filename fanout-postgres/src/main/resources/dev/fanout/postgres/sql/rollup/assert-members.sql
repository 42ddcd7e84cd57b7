-- Fails with 23505 where another transaction has written one of the entities since its row was read. MUST be a statement of its own behind
-- replace-members.sql: that one meets a single other writer, and this one sees what two have left, each in place of the other's.
-- Parameters: 1 tenants · 2 types · 3 ids (text[]) · 4 rollup
-- Reads: rollup_member, one probe of the primary key per entity · Locks: nothing
select ${schema}.demand(
    not exists (select from unnest(?::text[], ?::text[], ?::text[]) n (tenant, type, id)
                 where (select count(*)
                          from (select from ${schema}.rollup_member o
                                 where o.rollup = ? and o.tenant = n.tenant and o.type = n.type and o.id = n.id
                                 limit 2) m) > 1),
    '23505', 'another transaction has written an entity of this rollup')
