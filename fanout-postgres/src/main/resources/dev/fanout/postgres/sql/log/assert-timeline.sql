-- Fails with FO002, like the fencing check, if the WAL timeline has changed and no node has begun the next incarnation
-- yet. Events published now could reach external stores under versions that those already hold.
-- Parameters: none
-- Reads: incarnation by primary key, backward · Locks: nothing
-- Checks only the timeline, which takes microseconds. survey.sql detects a different cluster before a node takes any
-- lease there.
select ${schema}.demand(
           (select i.timeline from ${schema}.incarnation i order by i.no desc limit 1) = ${schema}.wal_timeline(),
           'FO002', 'the database goes on in another timeline')
