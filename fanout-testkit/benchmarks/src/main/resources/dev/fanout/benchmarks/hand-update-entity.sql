-- Raises the version of an entity, and locks it.
-- Parameters: 1 type · 2 id
update hand.entity set version = version + 1
 where tenant = 'default' and type = ? and id = ? returning no, version
