-- Removes the oldest records of a partition: those before a moment that no reader holds, and never the last one, which the partition's
-- head is read from.
-- The caller supplies the moment after checking the clock for jumps. The clock MUST NOT be read here.
-- Reads: log, one probe where nothing is old enough, and no held record but the first; otherwise as holding-readers.sql;
--   event and entity by primary key for records that were numbered
-- Writes: log, tenant_log · Locks: the rows that it removes, which no other statement locks
-- A tenant_log row is removed with its record, except the tenant's last one, from which the next sequence number derives.
-- committed_at never decreases within a partition, so the removed records are a prefix of it.
-- The positions MUST be read in this statement: a checkpoint passes a lagging instance and stores its position in one transaction.
-- Both deletes go by ctid: without statistics, a join compares every record of the partition with every row of the batch.
-- Returns how many were removed, and the position behind the last of them.
with recursive ${include:dropping-children}, ${include:holding-readers}, oldest as materialized (
    select l.ctid, l.position, l.committed_at from ${schema}.log l
     where l.stream = :stream and l.partition = :partition and l.position >= :from_position
       and l.position < (select coalesce(min(h.position), 9223372036854775807) from holding h)
       and (select f.committed_at from ${schema}.log f
             where f.stream = :stream and f.partition = :partition and f.position >= :from_position
             order by f.position limit 1) < timestamptz 'epoch' + :before_micros::bigint * interval '1 microsecond'
     order by l.position
     limit :limit
), removed as (
    delete from ${schema}.log l
     where l.ctid = any (array(
           select o.ctid from oldest o
            where o.committed_at < timestamptz 'epoch' + :before_micros::bigint * interval '1 microsecond'
              and o.position < (select h.position from ${schema}.log h
                                 where h.stream = :stream and h.partition = :partition
                                 order by h.position desc limit 1)))
    returning l.stream, l.position, l.event_seq, l.tenant_seq
), passed as materialized (
    select r.stream, n.tenant, max(r.tenant_seq) as tenant_seq
      from removed r
     cross join lateral (select v.entity_no from ${schema}.event v where v.seq = r.event_seq limit 1) e
     cross join lateral (select o.tenant from ${schema}.entity o where o.no = e.entity_no limit 1) n
     where r.tenant_seq is not null
     group by r.stream, n.tenant
), tenant_log_deleted as (
    delete from ${schema}.tenant_log g
     where g.ctid = any (array(
           select o.ctid
             from passed p
            cross join lateral (select h.tenant_seq from ${schema}.tenant_log h
                                 where h.stream = p.stream and h.tenant = p.tenant
                                 order by h.tenant_seq desc limit 1) newest
            cross join lateral (select t.ctid from ${schema}.tenant_log t
                                 where t.stream = p.stream and t.tenant = p.tenant
                                   and t.tenant_seq <= least(p.tenant_seq, newest.tenant_seq - 1)
                                offset 0) o))
)
select count(*), coalesce(max(position) + 1, :from_position) from removed
