-- The attachment :attachment, and those of :entities that are documents of which it gets withdrawals.
child as materialized (
    select a.no, pg_catalog.split_part(a.child, '@', 1) as name, a.kind, a.target, a.last_entity, a.declared
      from ${schema}.attachment a
     where a.no = :attachment::integer
), documents as materialized (
    select e.no, e.tenant, e.type
      from child c
     cross join unnest(:entities::bigint[]) u (no)
     cross join lateral (select o.no, o.tenant, o.type from ${schema}.entity o where o.no = u.no limit 1) e
     where c.name <> all ((select d.partial_children from ${schema}.document_definition d where d.name = e.type)::text[])
)
