-- Reads which documents a child holds (Withdrawals.held).
-- Returns for each document of which the child gets withdrawals: its number, and the held version, 0 or -1.
-- Reads: attachment, node, predecessor, rebuild (small); entity and document_definition by key; gate, withdrawal and event, one probe
--   per document and attachment · Locks: nothing
-- A child below counts if it is ahead, because a rebuild gives it documents that did not pass through this child. The attachment
-- before a rebuild counts, because a sink's reset may empty nothing. A rebuild can withdraw the very version that it had delivered.
-- The gates cannot tell after a detachment, during a rebuild below, or if a history window has removed them.
with recursive ${include:mirrored-documents}, subtree (no, target) as (
    select c.no, c.target from child c
    union
    select a.no, a.target from subtree t join ${schema}.attachment a on a.stream = t.target where a.detached_at is null
), readers as materialized (
    select t.no, t.target, false as former from subtree t
    union
    select p.before, null, true from ${schema}.predecessor p where p.attachment = :attachment::integer
), facts as materialized (
    select c.no, c.kind,
           case when c.declared @> '{"new": false}' and not exists (select from ${schema}.rebuild b where b.attachment = c.no)
                then c.last_entity else 0 end as unrecorded_up_to,
           exists (select from ${schema}.rebuild b join subtree t on t.no = b.attachment
                    where b.ended_at is null and t.no <> c.no) as rebuilds_below
      from child c
)
select d.no,
       case when f.kind = 'QUEUE' or f.rebuilds_below then 0
            when own.version is null and (d.no <= f.unrecorded_up_to or ${schema}.expired_streams(d.no, d.type) <> '{}') then 0
            else coalesce((
                select min(g.version - r.former::integer)
                  from readers r
                 cross join lateral (select o.version from ${schema}.gate o where o.attachment = r.no and o.entity_no = d.no
                                      order by o.version desc limit 1) g
                 where (r.no = f.no or own.version is null or not r.former and g.version > own.version)
                   and not exists (select from ${schema}.withdrawal w
                                    where w.entity_no = d.no and w.version = g.version and w.reader = coalesce(r.target, r.no)
                                      and w.reader_kind = case when r.target is null then 'child' else 'stream' end offset 0)
                   and not exists (select from ${schema}.event v
                                    where v.entity_no = d.no and v.version = g.version and v.deleted offset 0)), -1) end
  from facts f
 cross join documents d
  left join lateral (select o.version from ${schema}.gate o where o.attachment = f.no and o.entity_no = d.no
                      order by o.version desc limit 1) own on true
