-- Deletes and returns the next 100 events that do not belong to the held tenant.
-- Parameters: 1 the last id that was taken · 2 held tenant
delete from sale_outbox
 where id = any (array(select id from sale_outbox where id > ? and tenant <> ? order by id limit 100))
returning id, tenant, payload
