-- Returns each loaded id with its digest and tenant. The digest MUST equal that of publish-documents.sql.
-- Parameters: those of the load
select d.id, encode(substr(sha256(convert_to(d.document::text, 'UTF8')), 1, 16), 'hex') || coalesce(d.tenant, '') from (${load}) d offset 0
