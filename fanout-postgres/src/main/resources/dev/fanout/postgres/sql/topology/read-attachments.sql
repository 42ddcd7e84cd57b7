-- Reads all children, including detached ones and those that other processes declared. A reserved row holds only the former name
-- of a renamed child.
-- Parameters: none
-- Reads: attachment (small) · Locks: nothing · Index: none needed
with former as materialized (
    select f.child, f.declared ->> 'renamedTo' as renamed_to
      from ${schema}.attachment f
      join ${schema}.attachment c on c.child = f.declared ->> 'renamedTo'
)
select a.no, a.child, a.stream, a.target, a.epoch, a.kind, a.paused, a.reading_set,
       (extract(epoch from a.delay) * 1000000)::bigint as delay, a.detached_at is not null as detached,
       a.needs_rebuild, a.generation, a.declared ->> 'filter' as filter, a.declared ->> 'kindChanged' is not null as kind_changed,
       a.child in (select f.child from former f) as reserved,
       array(select f.child from former f where f.renamed_to = a.child) as former_names
  from ${schema}.attachment a
 order by a.no
