-- Returns the keys of all rows. The limit bounds the writer's memory; document_changed takes that many keys for the whole table.
select array(select distinct ${key} from ${rows} t where ${key} is not null limit 500001)
