-- fanout: stores whether an instance is failing, so that a new process can tell it from one that only holds a poison item.

alter table ${schema}.queue_instance add column failing_since timestamptz; -- when a first attempt failed, unless a success has followed
