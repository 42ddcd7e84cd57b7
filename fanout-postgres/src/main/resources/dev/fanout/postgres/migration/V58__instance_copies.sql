-- Stores which queue instances belong to a declaration for all tenants, as its template or as a copy of that.
--
-- Nodes of the previous release keep working, and do not maintain the column. Nothing tells their copies from instances that were
-- registered for one tenant, so the stored instances count as the latter until a declaration for all tenants takes them over.

alter table ${schema}.queue_instance add column all_tenants boolean not null default false; -- a template or its copy
