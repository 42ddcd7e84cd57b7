-- Lists the entities whose events contain a text, in one scan. Unlike fanout, it searches no headers, states or timers.
-- Parameters: 1 text
select distinct t.tenant, t.type, t.id
  from fanout.event e join fanout.entity t on t.no = e.entity_no
 where strpos(e.payload::text, ?) > 0
