-- Returns a relation's columns. NOT NULL does not count if it is NOT VALID, or if an inheritance child could lack it.
-- Parameters: 1 relation
select a.attnum, a.attname, pg_catalog.quote_ident(a.attname), a.atttypid, a.attcollation, a.atttypmod >= 0,
       a.attnotnull and (c.relkind = 'p' or c.relkind = 'r' and not c.relhassubclass)
           and not exists (select from pg_catalog.pg_constraint k
                            where k.conrelid = c.oid and k.contype = 'n' and not k.convalidated)
  from pg_catalog.pg_attribute a
  join pg_catalog.pg_class c on c.oid = a.attrelid
 where a.attrelid = ?::oid and a.attnum > 0 and not a.attisdropped
