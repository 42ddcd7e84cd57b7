-- Raises one entity's gate from :passed to :version, and commits. The cursor follows later (GateCommits). Version 0 writes nothing.
-- Follows end-delivery.sql. Fails with FO002 if the lease or the epoch has ended, and with FO003 if the stored state is not what the
-- delivery assumed. The server then skips the commit. The log is checked as in fragment/advance.sql.
-- Reads: lease and attachment by primary key; cursor, log, event and gate by probes of an index · Writes: gate
-- Locks: the lease row FOR SHARE, an advisory lock of the entity, then the new and the removed row
-- The locks MUST have a statement of their own, so that the next snapshot sees an earlier attempt that was still committing.
-- The lease MUST come first: after a network cut, a takeover ends only the sessions that lock it.
select case
       ${include:same-transaction}
       when not exists (select from ${schema}.lease l
                         where l.resource = :resource and l.node = :node and l.token = :token
                           and :epoch = (select a.epoch from ${schema}.attachment a where a.no = :attachment and a.detached_at is null)
                           for share)
       then ${schema}.demand(false, 'FO002', 'another owns the lease')
       else pg_catalog.pg_advisory_xact_lock(pg_catalog.hashtextextended(:epoch, :entity)) is not null end;
with stored as materialized (
    select g.ctid, g.version from ${schema}.gate g
     where g.attachment = :attachment and g.entity_no = :entity order by g.version desc limit 1
), passed as (
    delete from ${schema}.gate g where g.ctid = (select s.ctid from stored s)
)
insert into ${schema}.gate (attachment, entity_no, version)
select :attachment, :entity, :version
 where case
       when case pg_catalog.sign(coalesce((select s.version from stored s), 0) - :passed)
                 when 0 then true
                 when -1 then not exists (select from ${schema}.event e where e.entity_no = :entity and e.version = :passed) end
            and :step <= coalesce((select c.step from ${schema}.cursor c
                                    where c.attachment = :attachment and c.partition = :partition order by c.step desc limit 1), 0)
            and (:last_position::bigint < 0
                 or (select l.position > :last_position
                            or ((date_part('epoch', l.committed_at) * 1000000)::bigint = :last_at
                                and (select v.id from ${schema}.event v where v.seq = l.event_seq) = :last_event::uuid)
                       from ${schema}.log l
                      where l.stream = :stream and l.partition = :partition and l.position >= :last_position
                      order by l.position limit 1))
       then :version::bigint > 0
       else ${schema}.demand(false, 'FO003', 'the event was applied before, or the database has lost commits') end;
commit
