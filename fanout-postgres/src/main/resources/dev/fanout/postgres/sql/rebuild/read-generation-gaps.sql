-- Reads whether a new generation lacks events that the serving one has applied, or would drop the appends or timer calls of its
-- parked events. Those are possible once this rebuild has ignored an append, or the handler has used timers.
-- Parameters: 1 rebuild
-- Reads: rebuild, attachment; parked_entity of the new generation, with two probes of gate_pkey each; parked_event and
--   event_discard of both; ignored_append and timer_caller by ranges of their primary keys
-- Locks: nothing
-- Returns whether it has missed records, discarded such an event, parked one, or replayed such calls; no row if the switch is forced.
select n.missed,
       r.discarded or exists (
           select from ${schema}.event_discard d
            where d.attachment = n.no and d.epoch = n.epoch and d.accepted
              and d.version <= (select g.version from ${schema}.gate g where g.attachment = a.no and g.entity_no = d.entity_no
                                 order by g.version desc limit 1)
              and not exists (select from ${schema}.event_discard s
                               where s.attachment = a.no and s.epoch = a.epoch and s.entity_no = d.entity_no
                                 and s.version = d.version and s.accepted offset 0)
           offset 0),
       exists (select from ${schema}.parked_entity b
                where b.attachment = n.no
                  and coalesce((select g.version from ${schema}.gate g where g.attachment = a.no and g.entity_no = b.entity_no
                                 order by g.version desc limit 1), 0)
                      > coalesce((select g.version from ${schema}.gate g where g.attachment = r.attachment and g.entity_no = b.entity_no
                                   order by g.version desc limit 1), 0)
               offset 0),
       not r.effects
       and (${include:uses-timers a} or exists (select from ${schema}.ignored_append i where i.rebuild = r.no))
       and exists (
       select from ${schema}.parked_event p
        where p.attachment = a.no and not p.replayed
          and not exists (select from ${schema}.parked_event o
                           where o.attachment = n.no and o.entity_no = p.entity_no and o.version = p.version offset 0)
       offset 0)
  from ${schema}.rebuild r
  join ${schema}.attachment a on a.child = r.child
  join ${schema}.attachment n on n.no = r.attachment
 where r.no = ? and not r.forced
