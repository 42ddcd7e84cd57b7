-- Stores a partition's backfill checkpoint and deletes the previous one. MUST be followed by assert-lease.sql.
-- Parameters: 1 partition · 2 step · 3 entity · 4 version · 5 examined · 6 applied · 7 finished? · 8 rebuild · 9 rebuild · 10
--   partition · 11 step
-- Reads: rebuild by primary key · Writes: rebuild_place · Locks: the new row and those before it
-- Idempotent, because the caller repeats the write after a lost response.
with added as (
    insert into ${schema}.rebuild_place (rebuild, partition, step, entity_no, version, examined, applied, through)
    select r.no, ?, ?, ?, ?, ?, ?, ? from ${schema}.rebuild r where r.no = ?
    on conflict (rebuild, partition, step) do nothing
)
delete from ${schema}.rebuild_place l where l.rebuild = ? and l.partition = ? and l.step < ?
