-- Gives the transaction an id and a snapshot.
select pg_current_xact_id()
