-- Compares one node's evidence with the promoted database, and updates the note of open-promotion-proofs.sql. The last awaited
-- report removes the rebuild mark, or renews the acceptance of an earlier loss. A mismatch removes the note, and undoes that.
-- Skips a child that has another reason for its mark, or a rebuild, whose deliveries the evidence does not cover.
-- The first :recent records need only their event. A record that retention removed is proved by a later one of the old primary.
-- The last record of an ended partition outlives its event (pruning-guards.sql), so its position and time identify it.
-- Reads: log by primary key and event by (entity, version), once per record · Writes: attachment · Locks: that row
-- Returns whether the proof is complete.
with noted as (
    select a.no, a.stream, a.declared -> 'promotion' as note, i.began_at
      from ${schema}.attachment a, (select n.no, n.began_at from ${schema}.incarnation n order by n.no desc limit 1) i
     where a.no = :attachment and not a.missed
       and a.declared -> 'promotion' @> pg_catalog.jsonb_build_object('attachment', a.no, 'to', i.no)
       and not exists (select from ${schema}.rebuild r
                        where r.child = pg_catalog.split_part(a.child, '@', 1) and coalesce(r.ended_at > i.began_at, true))
       for no key update of a
), compared as materialized (
    select n.no, n.note, (n.note -> 'proved')::boolean as was_proved,
           (n.note -> 'waiting') - :node::text
               - array(select d::text from unnest(:dead::bigint[]) d where not pg_catalog.jsonb_exists(n.note -> 'owners', d::text)) as waiting,
           (n.note -> 'from')::integer = :incarnation and (n.note -> 'tokens')::numeric >= :tokens
           and n.note -> 'nodes' @> pg_catalog.to_jsonb(:alive::bigint[])
           and not exists (
               select from unnest(:partitions::integer[], :positions::bigint[], :micros::bigint[], :entities::bigint[],
                                  :versions::bigint[], :events::uuid[]) with ordinality r (partition, position, micros, entity, version, id, nth)
                 left join lateral (select v.seq from ${schema}.event v
                                     where v.entity_no = r.entity and v.version = r.version and v.id = r.id limit 1) e on true
                 left join lateral (select g.position, g.committed_at, g.event_seq from ${schema}.log g
                                     where g.stream = n.stream and g.partition = r.partition and g.position >= r.position
                                     order by g.position limit 1) l on true
                where (r.nth <= :recent and e.seq is not null
                       or l.position = r.position
                          and (l.event_seq = e.seq
                               or l.committed_at < n.began_at
                                  and not exists (select from ${schema}.event v where v.seq = l.event_seq offset 0))
                          and (pg_catalog.date_part('epoch', l.committed_at) * 1000000)::bigint = r.micros
                       or l.position > r.position and l.committed_at < n.began_at) is not true) as matches
      from noted n
)
update ${schema}.attachment a
   set declared = case when c.matches
                       then a.declared || pg_catalog.jsonb_build_object('promotion',
                                c.note || pg_catalog.jsonb_build_object('waiting', c.waiting, 'proved', p.proved))
                       else a.declared - 'promotion' end,
       needs_rebuild = case when p.proved = c.was_proved then a.needs_rebuild else c.was_proved or (c.note -> 'accepted')::boolean end,
       loss_accepted_at = case when p.proved = c.was_proved then a.loss_accepted_at
                               when p.proved and (c.note -> 'accepted')::boolean then pg_catalog.clock_timestamp() end
  from compared c, lateral (select c.matches and c.waiting = '[]' as proved) p
 where a.no = c.no
returning p.proved
