-- Publishes the outbox table only, under the connector's default publication name. Must commit before the slot exists.
create publication dbz_publication for table outbox
