-- Returns the ordinal numbers of the given withdrawals that are stored.
-- Reads: entity by (tenant, type, id); withdrawal by primary key · Locks: nothing
select u.nth
  from ${include:given-withdrawals}
 where exists (select from ${schema}.withdrawal w
                where (w.entity_no, w.version, w.reader_kind, w.reader) = (e.no, u.version, u.kind, u.reader) offset 0)
