-- Reads the highest version of each entity that a child received before a rebuild gave it this attachment, from the gates
-- of its earlier attachments. Returns a row without an entity if they have none. The range is unbounded while the child needs a rebuild.
-- An open range ends with the log: the caller owns the partition, so the previous owner has stopped.
-- Parameters: 1 entity numbers (bigint[]) · 2 attachment · 3 partition
-- Reads: predecessor by a range of the primary key, most often no row; attachment by primary key; gate, one backward probe of its per entity and row · Locks: nothing
select case when a.needs_rebuild then 9223372036854775807
            when p.until = 9223372036854775807 then ${include:log-end}
            else p.until end, h.entity_no, h.version
  from ${schema}.predecessor p
  left join ${schema}.attachment a on a.no = p.attachment
  left join lateral (select n.entity_no, v.version
                       from unnest(?::bigint[]) n (entity_no)
                      cross join lateral (select g.version from ${schema}.gate g
                                           where g.attachment = p.before and g.entity_no = n.entity_no
                                           order by g.version desc limit 1) v) h on true
 where p.attachment = ? and p.partition = ?
