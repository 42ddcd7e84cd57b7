-- digest-query.sql for documents that the JVM has computed.
-- Parameters: 1 ids · 2 digests with tenants
select * from unnest(?::text[], ?::text[])
