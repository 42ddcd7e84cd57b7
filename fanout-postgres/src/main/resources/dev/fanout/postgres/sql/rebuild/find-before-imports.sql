-- Reads an example of each type of event in a stream that precedes a baseline import, and is not part of one.
-- An import's progress follows its rows, and its headers count their events, or only the rows before 0.10. Other appends can take
-- numbers in between, so the first batch is also recognized by its transaction.
-- Reads: entity by its unique key; event by (entity, version), and by primary key up to the end of the last import · Locks: nothing
with imports as materialized (
    select p.first_seq, p.last_seq, (select v.xmin from ${schema}.event v where v.entity_no = b.no and v.version = 1) as first_xid
      from ${schema}.entity b
     cross join lateral (select min(v.seq - coalesce(v.headers ->> 'events', v.headers ->> 'done')::bigint) as first_seq, max(v.seq) as last_seq
                           from ${schema}.event v where v.entity_no = b.no) p
     where b.tenant = :import_tenant and b.type = :import_type
)
select distinct on (e.type, v.type) e.tenant, e.type, e.id, v.version, v.seq
  from (select h.entity_no, h.version, h.type, h.seq, h.xmin as xid from ${schema}.event h
         where h.seq < (select max(i.last_seq) from imports i) and h.streams && ${include:roots :stream::integer} offset 0) v
 cross join lateral (select n.tenant, n.type, n.id from ${schema}.entity n where n.no = v.entity_no limit 1) e
 where not exists (select from imports i where v.seq between i.first_seq and i.last_seq or v.xid = i.first_xid)
 order by e.type, v.type, v.seq
