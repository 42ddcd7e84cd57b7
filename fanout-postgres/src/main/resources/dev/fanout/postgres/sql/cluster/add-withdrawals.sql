-- Stores withdrawals. The commit may be asynchronous, because the checkpoint that needs them follows in the WAL.
-- Reads: entity by (tenant, type, id) · Writes: withdrawal · Locks: the new rows
insert into ${schema}.withdrawal (entity_no, version, reader_kind, reader)
select e.no, u.version, u.kind, u.reader
  from ${include:given-withdrawals}
    on conflict do nothing
