-- A branch of a CASE that fails with FO005 if the marker of begin-delivery.sql is gone: the projection ran COMMIT or ROLLBACK as SQL,
-- so its effects and its progress would not commit together. Every savepoint that a projection can set is newer than the marker.
when pg_catalog.current_setting('fanout.delivery', true) is distinct from 'begun'
       then ${schema}.demand(false, 'FO005', 'not the transaction that the delivery began')
