-- The fencing check. Locks the lease row until the transaction ends if the caller still owns it, so a takeover waits
-- for the commit. Otherwise fails with FO002, which rolls the transaction back.
-- MUST be the last statement of its transaction, which commits before the client reads any result. The row is locked
-- and not updated, to avoid a new row version per commit.
-- Parameters: 1 resource, 2 node, 3 token
-- Reads: lease by primary key · Locks: that row FOR SHARE
select ${schema}.demand((select true from ${schema}.lease l where l.resource = ? and l.node = ? and l.token = ? for share),
                        'FO002', 'another owns the lease')
