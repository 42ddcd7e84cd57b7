-- Records that a process declares :filter for an instance (see FilterHistories.declareInstanceFilter). Writes nothing at a restart.
-- :found is the filter that the instance had. It begins the history, because an earlier release has kept none.
-- Reads: queue by name, queue_instance by queue_instance_id; for a new filter, queue_held by queue_held_dead
-- Writes: queue_instance · Locks: that row
update ${schema}.queue_instance i
   set declared_filters = case when :filter::text = any (i.declared_filters) then i.declared_filters
                               when i.declared_filters = '{}' then array[:found::text, :filter::text]
                               else i.declared_filters[pg_catalog.cardinality(i.declared_filters) - 14:] || :filter::text end,
       awaited_filters = case when :filter::text = any (i.declared_filters) or exists (
                                       select from ${schema}.queue_instance k
                                        cross join lateral (select from ${schema}.queue_held h
                                                             where h.instance = k.no and h.state = 'DEAD'
                                                               and h.rejected_attempt = h.attempts limit 1) h
                                        where k.queue = i.queue and k.id = i.id and k.removed_at is null)
                              then pg_catalog.array_remove(i.awaited_filters, :filter::text) || :filter::text
                              else array[:filter::text] end
 where i.queue = (select q.no from ${schema}.queue q where q.name = :queue) and i.tenant = :tenant and i.id = :id and i.removed_at is null
   and (:widens::boolean or :filter::text <> all (i.declared_filters))
