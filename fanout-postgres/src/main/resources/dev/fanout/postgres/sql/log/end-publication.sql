-- Stores the frontier and notifies other nodes if the transaction has published rows, checks that the database was not
-- restored (end_publication in V11), and then runs the fencing check of assert-lease.sql. Both checks fail with FO002.
-- A null :channel sends no notification. The payload is the list of stream numbers that the publishing statement has left in the
-- transaction's setting fanout.published_streams. A list of 8,000 bytes does not fit, and an empty payload wakes every reader.
-- Reads: incarnation by primary key, backward; pg_database; lease by primary key · Writes: frontier (insert)
-- Locks: the lease row FOR SHARE
-- MUST be a statement of its own, after the publication: the server then locks the lease only once it has sent the events,
-- so a client that stops reading cannot block a takeover.
select ${schema}.demand((select true from ${schema}.lease l where l.resource = :resource and l.node = :node and l.token = :token for share),
                        'FO002', 'another owns the lease'),
       case when :channel::text is not null and p.numbers <> ''
            then pg_catalog.pg_notify(:channel, case when pg_catalog.octet_length(p.numbers) < 8000 then p.numbers else '' end) end
  from (select pg_catalog.current_setting('fanout.published_streams', true) as numbers) p
 where ${schema}.end_publication(:lane, :mark, :missing_lows, :missing_highs, null)
