-- Reads the current incarnation, and the tenant sequence of each claimed item in the order of the parameters.
-- Parameters: 1 instances (bigint[]) · 2 entities (bigint[]) · 3 versions (bigint[])
-- Reads: incarnation by primary key, backward; queue_delivered and log by one probe per item · Locks: nothing
select (select i.no from ${schema}.incarnation i order by i.no desc limit 1),
       ${schema}.tenant_sequences(?::bigint[], ?::bigint[], ?::bigint[])
