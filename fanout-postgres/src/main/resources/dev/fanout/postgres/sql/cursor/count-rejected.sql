-- Counts a child's parked entities: those that a filter has rejected, without and with a pending request, and those that have failed.
-- Reads: parked_entity by a range of the primary key · Locks: nothing
select count(*) filter (where b.rejected and b.wish is null), count(*) filter (where b.rejected and b.wish is not null),
       count(*) filter (where not b.rejected)
  from (select k.wish, k.rejected_by is not null and k.event_version is null as rejected
          from ${schema}.parked_entity k where k.attachment = :attachment) b
