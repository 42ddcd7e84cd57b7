-- Records that another version of the definition writes documents now, and requests the refresh that makes them uniform again.
-- Parameters: 1 fingerprint · 2 definition
with changed as (
    update ${schema}.document_definition set fingerprint = ?, changed_at = clock_timestamp() where name = ? returning name)
insert into ${schema}.document_job (definition, reason) select name, 'definition' from changed
