-- Fails with FO002, as a fence does, where the database goes on from a point in its past and nothing of it is stored yet: what would be
-- published now would reach foreign stores under versions that they may hold already.
-- Parameters: none
-- Reads: incarnation by primary key, backward · Locks: nothing
-- The timeline alone: it is read in microseconds, and another cluster is found out by survey.sql before anything is owned there.
select ${schema}.demand(
           (select i.timeline from ${schema}.incarnation i order by i.no desc limit 1) = ${schema}.wal_timeline(),
           'FO002', 'the database goes on in another timeline')
