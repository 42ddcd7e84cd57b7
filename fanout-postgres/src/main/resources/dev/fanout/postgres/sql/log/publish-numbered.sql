-- Publishes like publish.sql, and assigns tenant sequence numbers in streams that are partitioned by tenant. Only lanes
-- with such a stream use it. The notes in publish.sql on order, snapshot, delete and probes apply here too.
-- Parameters: those of publish.sql
-- Returns the columns of publish.sql; the tenant sequence, or null if the stream has none; and the tenant if its
--   notification was deferred to notify-tenants.sql.
-- Reads: as publish.sql; stream, one probe of the primary key per partition; event and entity by primary key for each
--   numbered event; tenant_log, one backward probe of the primary key per tenant
-- Writes: outbox (delete), log (insert), tenant_log (insert). Notifies fanout_work at most once a second per tenant
--   with new events.
-- Locks: the rows deleted, and the entities FOR KEY SHARE through the foreign key, which neither blocks an append nor
--   waits for one
-- All events of a tenant are in one partition, so sequence order is position order. One lane publishes that partition,
-- so no other relay numbers them concurrently.
with picked as materialized (
    select p.ctid
      from ((select o.ctid, o.id from ${schema}.outbox o where o.lane = ? and o.id > ? order by o.id limit ?)
            union all
            (select l.ctid, l.id
               from unnest(?::bigint[], ?::bigint[]) r (low, high)
              cross join lateral (select o.ctid, o.id from ${schema}.outbox o
                                   where o.lane = ? and o.id between r.low and r.high order by o.id limit ?) l)) p
     order by p.id limit ?
), taken as (
    delete from ${schema}.outbox o
     where o.ctid = any (array(select p.ctid from picked p))
    returning o.id, o.event_seq, o.stream, o.partition
), head as materialized (
    select d.stream, d.partition, coalesce(h.position, -1) as position, h.committed_at,
           exists (select from ${schema}.stream s where s.no = d.stream and s.partitioner = 'tenant-1') as numbers
      from (select distinct t.stream, t.partition from taken t) d
      left join lateral (select l.position, l.committed_at from ${schema}.log l
                          where l.stream = d.stream and l.partition = d.partition
                          order by l.position desc limit 1) h on true
), placed as materialized (
    select t.id, t.event_seq, t.stream, t.partition,
           h.position + row_number() over (partition by t.stream, t.partition order by t.id) as position,
           greatest(h.committed_at, (select pg_catalog.clock_timestamp())) as committed_at,
           e.entity_no, e.version, n.tenant
      from taken t
      join head h on h.stream = t.stream and h.partition = t.partition
      left join lateral (select v.entity_no, v.version from ${schema}.event v where v.seq = t.event_seq and h.numbers limit 1) e on true
      left join lateral (select o.tenant from ${schema}.entity o where o.no = e.entity_no limit 1) n on true
), last as materialized (
    select d.stream, d.tenant, coalesce(g.tenant_seq, 0) as tenant_seq, g.told_at
      from (select distinct p.stream, p.tenant from placed p where p.tenant is not null) d
      left join lateral (select l.tenant_seq, l.told_at from ${schema}.tenant_log l
                          where l.stream = d.stream and l.tenant = d.tenant
                          order by l.tenant_seq desc limit 1) g on true
), numbered as materialized (
    select p.*, l.tenant_seq + row_number() over (partition by p.stream, p.tenant order by p.position) as tenant_seq,
           case when p.committed_at < l.told_at + interval '1 second' then l.told_at else p.committed_at end as told_at
      from placed p
      left join last l on l.stream = p.stream and l.tenant = p.tenant
), logged as (
    insert into ${schema}.log (stream, partition, position, event_seq, committed_at, tenant_seq)
    select n.stream, n.partition, n.position, n.event_seq, n.committed_at, n.tenant_seq from numbered n
), kept as (
    insert into ${schema}.tenant_log (stream, entity_no, version, tenant_seq, told_at, tenant)
    select n.stream, n.entity_no, n.version, n.tenant_seq, n.told_at, n.tenant from numbered n where n.tenant is not null
), told as materialized (
    select pg_catalog.pg_notify('fanout_work', d.tenant)
      from (select distinct n.tenant from numbered n where n.tenant is not null and n.told_at = n.committed_at) d
), seen as materialized (
    select pg_catalog.pg_snapshot_xmin(pg_catalog.pg_current_snapshot())::text::bigint as running,
           pg_catalog.pg_snapshot_xmax(pg_catalog.pg_current_snapshot())::text::bigint as xmax,
           (select count(*) from told) as tenants
)
select s.running,
       s.xmax + ((pg_catalog.age('3'::xid)::bigint + 3 - s.xmax) & 4294967295) as next,
       p.id, p.stream, p.partition, p.position, (date_part('epoch', p.committed_at) * 1000000)::bigint,
       e.entity_no, e.version, e.size, e.id, e.type, e.deleted,
       case when sum(e.size) over (order by p.id rows unbounded preceding) <= ? then e.headers::text end,
       (date_part('epoch', e.occurred_at) * 1000000)::bigint,
       t.tenant, t.type, t.id,
       case when sum(e.size) over (order by p.id rows unbounded preceding) <= ? then e.payload::text end,
       p.tenant_seq,
       case when p.told_at <> p.committed_at then p.tenant end
  from seen s
  left join numbered p on true
  left join lateral (select * from ${schema}.event v where v.seq = p.event_seq and ? limit 1) e on true
  left join lateral (select * from ${schema}.entity n where n.no = e.entity_no limit 1) t on true
