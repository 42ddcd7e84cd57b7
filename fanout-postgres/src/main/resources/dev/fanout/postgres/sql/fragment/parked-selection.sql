-- Whether the row o of parked_entity belongs to a child and to a Parked.Selection. It uses strpos and not LIKE, so that no character
-- is a wildcard. The second read of entity is a scalar subquery, because the planner could answer EXISTS by hashing the whole table.
o.attachment = :attachment
   and (:all_entities or o.entity_no = (select k.no from ${schema}.entity k where k.tenant = :tenant and k.type = :type and k.id = :id))
   and (:cause_key::text is null or pg_catalog.to_hex(${include:cause-key o}) = :cause_key)
   and (:cause_part::text = '' or pg_catalog.strpos(pg_catalog.lower(o.cause), pg_catalog.lower(:cause_part::text)) > 0)
   and ((:only_tenant::text = '' and :id_part::text = '')
        or (select :only_tenant::text in ('', k.tenant)
               and pg_catalog.strpos(pg_catalog.lower(k.id collate "default"), pg_catalog.lower(:id_part::text)) > 0
              from ${schema}.entity k where k.no = o.entity_no))
