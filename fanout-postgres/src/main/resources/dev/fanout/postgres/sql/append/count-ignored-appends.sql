-- Counts the appends that were ignored for a replayed event, in the caller's transaction. The epoch keeps a handler that appends to
-- another database from counting there.
-- Reads: rebuild (small); attachment by primary key · Writes: ignored_append by primary key · Locks: the session's own row
insert into ${schema}.ignored_append as i (rebuild, backend, appends)
select r.no, pg_catalog.pg_backend_pid(), :appends
  from ${schema}.rebuild r
  join ${schema}.attachment a on a.no = r.attachment
 where a.no = :attachment and a.epoch = :epoch
on conflict (rebuild, backend) do update set appends = i.appends + excluded.appends
