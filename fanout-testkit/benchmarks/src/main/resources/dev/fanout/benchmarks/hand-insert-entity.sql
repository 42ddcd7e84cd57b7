-- Makes an entity, or raises its version if another was quicker.
-- Parameters: 1 type · 2 id
insert into hand.entity (version, tenant, type, id)
 values (1, 'default', ?, ?) on conflict (tenant, type, id)
 do update set version = hand.entity.version + 1 returning no, version
