-- Raises the fencing token of a renamed rebuild's coordinator, without freeing its lease (see raise-tokens.sql).
-- Parameters: 1 the child's former name · 2 its new name
-- Writes: lease by primary key · Locks: that row; waits for fences
insert into ${schema}.lease (resource, node, token)
select 'rebuild/' || ?::text, null, 1 from ${schema}.rebuild r where r.child = ? and r.ended_at is null
on conflict (resource) do update set token = lease.token + 1, ended = true
