-- Records that some instances have had a success since their failed items began to fail.
-- Parameters: 1 instances (bigint[])
-- Reads, writes: queue_held by queue_held_due · Locks: those rows, except ones that a consumer is claiming or settling
update ${schema}.queue_held h
   set passed = true
 where h.ctid = any (array(
       select k.ctid from ${schema}.queue_held k
        where k.instance = any (?::bigint[]) and k.due_at is not null and k.cause is not null and not k.passed
          for no key update skip locked))
