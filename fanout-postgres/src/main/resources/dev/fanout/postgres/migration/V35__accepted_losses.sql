-- fanout: losses that an operator has accepted, and clearer texts in document_problems.

-- Accepting a loss leaves needs_rebuild set, because erasure must still assume that the store has missed a tombstone.
alter table ${schema}.attachment
    add column loss_accepted_at timestamptz,
    add column start_accepted_at timestamptz,
    add column last_store_id text;

-- One row per definition and kind. Nodes copy the rows into the status, and the doctor reads them directly.
create or replace view ${schema}.document_problems as
select s.definition, 'document_trigger' as kind, 'ERROR' as severity,
       'Documents ' || s.definition || ' can miss changes: '
           || string_agg(format('the triggers of %I.%I are %s', s.schema_name, s.table_name, f.fault), '; ' order by s.table_name)
           || '.' as cause,
       'Run the SQL from Documents.triggerSql as an appender that owns the tables, or restart with installTriggers(). For a view or'
           ' a query, fanout documents trigger-sql prints that SQL if its options repeat the whole definition; see its --help.'
           ' Enable disabled triggers with ALTER TABLE. A refresh then starts by itself.' as remedy
  from ${schema}.document_source s
 cross join lateral ${schema}.document_trigger_fault(s.schema_name, s.table_name, s.function_name, s.marker, s.triggers) f (fault)
 where f.fault is not null
 group by s.definition
union all
select w.definition, w.kind, w.severity, w.cause, w.remedy from ${schema}.document_warning w
union all
select f.definition, 'document_failed', 'ERROR',
       format(case count(*) when 1 then '%s document of %s cannot be loaded or appended, and keeps its previous content.'
                            else '%s documents of %s cannot be loaded or appended, and keep their previous content.' end,
              count(*), f.definition),
       format('Read the causes in the view ${schema}.document_failures, and correct the rows or the query. To retry at once, run:'
              ' select ${schema}.refresh_documents(%1$L, array(select id from ${schema}.document_failures where definition = %1$L))',
              f.definition)
  from ${schema}.document_failure f
 group by f.definition
union all
select j.definition, 'document_deletions', 'ERROR',
       format('A refresh of documents %s would delete %s of them, and waits for confirmation.', j.definition, sum(j.deletions)),
       format('If the query is wrong, correct it. Otherwise run: select ${schema}.confirm_document_deletions(%L)', j.definition)
  from ${schema}.document_job j
 where j.state = 'held'
 group by j.definition
union all
select j.definition, 'document_refresh', 'ERROR',
       format('Refresh %s of documents %s cannot list its ids: %s', min(j.no), j.definition, (array_agg(j.error order by j.no))[1]),
       'Correct the query or the rows; the refresh is retried. To withdraw a request, call ${schema}.cancel_document_refresh.'
  from ${schema}.document_job j
 where j.error is not null
 group by j.definition
union all
select j.definition, 'document_backlog', 'WARNING',
       format('A large change has not reached all documents %s within five minutes.', j.definition),
       format('Watch its progress in the view ${schema}.document_refreshes. Check that child %s.refresher runs.', j.definition)
  from ${schema}.document_job j
 where j.reason = 'change' and j.requested_at < clock_timestamp() - interval '5 minutes'
 group by j.definition;
