-- Returns the database's time, and since when work has waited in the outbox, at the resolving children and among the refreshes, all
-- in microseconds. The age of 10,000 or more changes is not exact, so they count as infinitely old.
-- Parameters: 1 children · 2 definition
with children as materialized (
    select g.stream, g.age, g.unresolved, g.head - g.position + g.unfilled + g.unresolved as behind
      from ${schema}.progress g
     where g.child = any (?::text[])
)
select coalesce((extract(epoch from t.since) * 1000000)::bigint, 9223372036854775807)
  from unnest(array[
           clock_timestamp(),
           (select min(u.written_at) from ${schema}.unpublished u where u.stream in (select c.stream from children c)),
           (select min(case when c.unresolved < 10000 then statement_timestamp() - c.age else 'epoch' end) from children c where c.behind > 0),
           (select min(j.requested_at) from ${schema}.document_job j where j.definition = ? and j.state <> 'held' and j.reason <> 'retry')
       ]) with ordinality t (since, n)
 order by t.n
