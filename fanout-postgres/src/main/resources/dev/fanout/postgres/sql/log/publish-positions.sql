-- Publishes like publish.sql, for a relay that reads no events back. Returns a row per partition instead of per record: outbox_id is
-- an array in log order, and position belongs to its first element. The server does not run placed, which nothing reads.
-- Reads, writes and locks: as publish.sql, without event and entity. MUST be the first statement of its transaction that writes.
with ${include:publish-placement}, logged as (
    insert into ${schema}.log (stream, partition, position, event_seq, committed_at)
    select h.stream, h.partition, pg_catalog.generate_series(h.position + 1, h.position + pg_catalog.cardinality(h.ids)),
           pg_catalog.unnest(h.event_seqs), h.committed_at
      from head h
)
select ${include:publish-columns}
  from seen s
  left join (select h.ids as id, h.stream, h.partition, h.position + 1 as position, h.committed_at from head h) p on true
