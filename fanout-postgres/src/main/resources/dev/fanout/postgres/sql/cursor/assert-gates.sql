-- Fails with FO003 unless each gate has reached its version, or was pruned with its event. Keeps a checkpoint from passing an event
-- whose own transaction a server crash has undone (GateCommits). MUST be in the checkpoint's transaction.
-- Parameters: 1 entity numbers (bigint[]) · 2 versions (bigint[]) · 3 attachment
-- Reads: gate, one backward probe of the primary key per entity; event by (entity, version) · Locks: nothing
select ${schema}.demand(not exists (
           select from unnest(?::bigint[], ?::bigint[]) n (entity_no, version)
            where case when n.version <= (select g.version from ${schema}.gate g
                                           where g.attachment = ? and g.entity_no = n.entity_no
                                           order by g.version desc limit 1) then false
                       else exists (select from ${schema}.event e
                                     where e.entity_no = n.entity_no and e.version = n.version offset 0) end),
           'FO003', 'the database has lost the commit of a delivery')
