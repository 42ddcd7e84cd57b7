-- Parameters: 1 repairs · 2 an id that has drifted, or null · 3 an unstable id, or null · 4 definition
update ${schema}.document_sweep s
   set repairs = s.repairs + p.repairs, suspects = '{}',
       drift_at = case when p.drift is null then s.drift_at else clock_timestamp() end,
       drift_pass = case when p.drift is null then s.drift_pass else s.pass end,
       drift_id = coalesce(p.drift, s.drift_id),
       unstable_pass = case when p.unstable is null then s.unstable_pass else s.pass end,
       unstable_id = case when s.pass <= s.unstable_pass + 1 then s.unstable_id else p.unstable end
  from (select ?::integer, ?::text, ?::text) p (repairs, drift, unstable)
 where s.definition = ?
