-- Merges the waiting large changes of the same dependency into one that is about to list its ids, up to 200,000 more keys.
-- Does nothing for another kind of job. Leaves out a job that has failed, whose keys would make this one fail too.
-- Parameters: 1 job
with target as (
    select no, definition, lookup from ${schema}.document_job where no = ? and reason = 'change'
), candidate as (
    select o.no, sum(cardinality(o.keys)) over (order by o.no) as keys_so_far
      from ${schema}.document_job o
      join target t on o.definition = t.definition and o.no <> t.no and o.lookup is not distinct from t.lookup
     where o.reason = 'change' and o.state = 'waiting' and o.keys is not null and o.error is null and o.not_before <= clock_timestamp()
), merged as (
    delete from ${schema}.document_job
     where state = 'waiting' and no in (select no from candidate where keys_so_far <= 200000)
    returning keys, requested_at
)
update ${schema}.document_job j
   set keys = array(select unnest(j.keys) union select unnest(m.keys) from merged m),
       requested_at = least(j.requested_at, (select min(m.requested_at) from merged m))
  from target t
 where j.no = t.no and exists (select from merged)
