-- Fails with FO002, as a fence does, if the schema was restored and no node has begun the next incarnation yet. A dump holds the
-- leases too, so a relay could otherwise publish new events under gate versions that external stores already hold.
-- Parameters: none
-- Reads: incarnation by primary key, backward; pg_database · Locks: nothing
select ${schema}.demand(not ${schema}.is_reloaded(), 'FO002', 'the database was restored')
