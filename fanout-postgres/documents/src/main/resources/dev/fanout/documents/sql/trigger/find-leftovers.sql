-- Returns a warning about a definition's triggers that it no longer expects, unless another version runs and may need them.
-- Only a node that has run the resolver or the refresher has recorded its version. If there are others, the warning waits until
-- no node has started for an hour, and names them.
-- Locks: none
with p (name, declaration) as (select :definition::text, :declaration::text),
nodes as (
    select n.name, n.joined_at, d.nodes ->> n.id::text = p.declaration as same_version
      from p
      join ${schema}.document_definition d on d.name = p.name
      join ${schema}.node n on p.name || '.resolver' = any (n.children)
), leftovers as (
    select distinct format('%s.%I', c.relnamespace::regnamespace, c.relname) as table_name,
           format('drop function %s.%I() cascade;', f.pronamespace::regnamespace, f.proname) as statement
      from p, pg_catalog.pg_proc f
      join pg_catalog.pg_trigger t on t.tgfoid = f.oid and t.tgparentid = 0
      join pg_catalog.pg_class c on c.oid = t.tgrelid
     where f.proname ~ '^fanout_.*_[0-9a-f]{8}$'
       and strpos(f.prosrc, format(' ${schema}.document_changed(%L,', p.name)) > 0
       and not exists (select from ${schema}.document_source s
                        where s.definition = p.name and s.function_name = f.proname
                          and quote_ident(s.schema_name) = f.pronamespace::regnamespace::text)
)
select 'document_leftover' as kind, 'WARNING' as severity,
       format('Documents %s have leftover triggers on %s. They slow writes, and can cause complete refreshes.',
              p.name, string_agg(distinct l.table_name, ', ' order by l.table_name)) as cause,
       concat((select 'Keep them if one of these nodes runs another version: ' || string_agg(n.name, ', ' order by n.name) || '. '
                 from nodes n where n.same_version is null),
              'Unless a planned deploy or rollback needs them, run: ',
              string_agg(distinct l.statement, ' ' order by l.statement)) as remedy
  from p, leftovers l
 where (select bool_and(coalesce(n.same_version, (select max(joined_at) from nodes) < now() - interval '1 hour')) from nodes n)
 group by p.name
