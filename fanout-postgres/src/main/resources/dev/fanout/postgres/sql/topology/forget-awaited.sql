-- Forgets the awaited filters and types of a child.
-- Writes: attachment · Locks: that row · Index: attachment_child_key
update ${schema}.attachment a set awaited_filters = '{}', awaited_types = '{}' where a.child = :child
