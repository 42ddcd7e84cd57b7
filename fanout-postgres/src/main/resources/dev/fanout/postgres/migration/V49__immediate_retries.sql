-- fanout: lets an operator retry the waiting items of an instance at once.

alter table ${schema}.queue_held add column urgent_attempt integer; -- while it equals attempts, consumers do not back off before this item
