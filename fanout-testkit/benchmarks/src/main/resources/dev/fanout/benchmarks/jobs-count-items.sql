-- Counts the items that wait in fanout's queues.
select count(*) from fanout.queue_item
