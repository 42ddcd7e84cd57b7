-- Adds the chunks of 1,024 positions that the logs have completed to log_chunk, and removes those that retention has reached.
-- A partition's chunks MUST be consecutive: prune-by-policy.sql reads the log only before the first and after the last of them.
-- Parameters: 1 the most chunks to add
-- Reads: log by ranges of its primary key and event by primary key, each record once in its life · Writes: log_chunk
-- Locks: those rows
-- Returns the number of chunks added.
with ${include:log-bounds}, missing as materialized (
    select b.stream, b.partition, n.chunk
      from bounds b
     cross join lateral (select ${schema}.span(
               1 + greatest(b.first / 1024, (select c.chunk from ${schema}.log_chunk c
                                              where c.stream = b.stream and c.partition = b.partition order by c.chunk desc limit 1)),
               b.head / 1024) as chunk) n
     limit ?
), added as (
    insert into ${schema}.log_chunk (stream, partition, chunk, first_seq, route)
    select m.stream, m.partition, m.chunk, coalesce(r.first_seq, 0), coalesce(r.route, '{}')
      from missing m
      left join lateral (select e.streams as route, min(l.event_seq) as first_seq
                           from ${schema}.log l
                          cross join lateral (select v.streams from ${schema}.event v where v.seq = l.event_seq limit 1) e
                          where l.stream = m.stream and l.partition = m.partition
                            and l.position >= m.chunk * 1024 and l.position < (m.chunk + 1) * 1024
                          group by e.streams) r on true
    on conflict do nothing
), removed as (
    delete from ${schema}.log_chunk c
     where c.ctid = any (array(
           select o.ctid from bounds b
            cross join lateral (select k.ctid from ${schema}.log_chunk k
                                 where k.stream = b.stream and k.partition = b.partition and k.chunk <= b.first / 1024 offset 0) o
           union all
           select k.ctid from ${schema}.log_chunk k where k.stream <> all (array(select s.no from ${schema}.stream s))))
)
select count(*) from missing
