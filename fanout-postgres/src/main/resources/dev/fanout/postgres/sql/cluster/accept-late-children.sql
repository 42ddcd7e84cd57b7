-- Accepts the late start of the children that now receive a definition's documents, directly or through child streams.
-- Parameters: 1 kind · 2 definition
-- Reads: document_warning by primary key; stream, attachment (small) · Writes: attachment · Locks: those rows by ascending number
with recursive streams (no) as (
    select s.no from ${schema}.document_warning w join ${schema}.stream s on s.name = w.definition where w.kind = ? and w.definition = ?
    union
    select a.target from streams s join ${schema}.attachment a on a.stream = s.no and a.detached_at is null
)
update ${schema}.attachment a
   set start_accepted_at = pg_catalog.clock_timestamp()
 where a.no = any (array(
       select d.no from ${schema}.attachment d where d.stream in (select s.no from streams s) order by d.no for no key update))
