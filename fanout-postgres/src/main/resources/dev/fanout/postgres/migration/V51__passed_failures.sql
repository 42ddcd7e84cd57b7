-- fanout: stores whether an item has failed for its own reasons, so that the status tells it from an instance that is down.

alter table ${schema}.queue_held add column passed boolean not null default false; -- another item of the instance succeeded after this one had failed
