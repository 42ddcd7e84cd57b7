-- Marks the rebuild of a new generation in which a discard was requested, if the serving generation has applied more of the entity. No
-- count shows that later, because events from the history are not counted.
-- Expects: requested (attachment, entity_no, wish)
update ${schema}.rebuild r
   set discarded = true
  from ${schema}.attachment a
 where a.child = r.child and r.form = 'BESIDE' and r.state = 'FILLING'
   and exists (select from requested b
                where b.attachment = r.attachment and b.wish = 'DISCARD'
                  and coalesce((select g.version from ${schema}.gate g where g.attachment = a.no and g.entity_no = b.entity_no
                                 order by g.version desc limit 1), 0)
                      > coalesce((select g.version from ${schema}.gate g where g.attachment = r.attachment and g.entity_no = b.entity_no
                                   order by g.version desc limit 1), 0))
