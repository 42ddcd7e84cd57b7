-- The children from :attachment up to its root stream (path), and their cursors, if that stream includes others.
-- Requires: WITH RECURSIVE
upstream (no, stream) as (
    select a.no, a.stream from ${schema}.attachment a where a.no = :attachment
    union all
    select a.no, a.stream from upstream u join ${schema}.attachment a on a.target = u.stream and a.detached_at is null
), path as (
    select u.no, u.stream, s.boundary, s.included <> s.sources as pending
      from upstream u join ${schema}.stream s on s.sources <> '{}' and s.no in (select r.stream from upstream r)
), cursors as (
    select p.no as attachment, p.stream, p.boundary, n.partition, c.step, c.position
      from path p
      join ${schema}.stream s on s.no = p.stream
     cross join lateral pg_catalog.generate_series(0, s.partitions - 1) n (partition)
     cross join lateral (select k.step, k.position from ${schema}.cursor k
                          where k.attachment = p.no and k.partition = n.partition order by k.step desc limit 1) c
)
