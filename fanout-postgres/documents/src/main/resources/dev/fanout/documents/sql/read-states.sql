-- Parameters: 1 definition · 2 ids
select id, tenant, digest, failing from ${schema}.document_state(?, ?::text[])
