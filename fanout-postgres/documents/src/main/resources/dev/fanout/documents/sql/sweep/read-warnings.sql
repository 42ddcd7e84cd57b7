-- Returns the sweep's warnings. Drift is shown until a whole pass has found none, and for ten minutes, so that monitoring sees it.
select w.kind, 'WARNING', w.cause, w.remedy
  from ${schema}.document_sweep s
 cross join lateral (values
       ('document_drift', s.pass <= s.drift_pass + 1 or s.drift_at > clock_timestamp() - interval '10 minutes',
        format('The sweep found documents %s that differed from the tables without a recorded change, most recently %s. It has'
               ' repaired %s in all.', s.definition, to_json(left(s.drift_id, 100)), s.repairs),
        'Look for writes under session_replication_role = replica, an unwatched table, a wrong lookup, or an aggregate without ORDER BY.'),
       ('document_unstable', s.pass <= s.unstable_pass + 1,
        format('Some documents %s differ from one load to the next, such as %s. The sweep does not publish them again.',
               s.definition, to_json(left(s.unstable_id, 100))),
        'Remove the current time and random values from the content, and give each aggregate an ORDER BY.'),
       ('document_sweep', s.error is not null,
        format('The sweep of documents %s fails: %s', s.definition, s.error),
        case when s.error ~ '[(]SQLSTATE (55P03|40P01)[)]$'
             then 'The sweep cannot get a lock. Wait for the transaction that holds it, or find it in pg_locks and end it.'
             else 'Correct the query or the rows, or index the id.' end
            || ' Until then, unrecorded writes are not repaired.')
       ) w (kind, active, cause, remedy)
 where s.definition = :definition and w.active
