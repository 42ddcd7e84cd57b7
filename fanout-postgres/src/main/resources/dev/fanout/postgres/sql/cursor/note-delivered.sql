-- Notes what was delivered under an attachment that is over, where the gates of it are still asked for (read-earlier.sql): its owner heard of the end
-- only when it wrote its step. No fence: it says what was, and moves nothing that counts.
-- Parameters: 1 attachment · 2 entity numbers (bigint[]) · 3 versions (bigint[]) · 4 attachment
-- Reads: predecessor, a handful of rows · Writes: gate (insert) · Locks: the new rows
insert into ${schema}.gate (attachment, entity_no, version)
select ?, n.entity_no, n.version
  from unnest(?::bigint[], ?::bigint[]) n (entity_no, version)
 where exists (select from ${schema}.predecessor p where p.before = ?)
on conflict do nothing
