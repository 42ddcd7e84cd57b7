-- Reads the next ids of the query. Returns their number, the last one, and in order the first that neither exist nor fail.
-- Parameters: those of list-ids.sql, and then: definition · limit
with listed (ids) as materialized (select array(${ids}) collate pg_catalog."default"),
p (definition) as (select ?::text)
select cardinality(l.ids), l.ids[cardinality(l.ids)],
       array(select i.id
               from unnest(l.ids) with ordinality i (id, n)
              where case when (select true from ${schema}.document_id k where k.definition = p.definition and k.id = i.id) then false
                         else not (select s.failing from ${schema}.document_state(p.definition, array[i.id]) s) end
              order by i.n limit ?) as missing
  from listed l, p
