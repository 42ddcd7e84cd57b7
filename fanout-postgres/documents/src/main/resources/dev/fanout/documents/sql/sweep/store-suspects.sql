-- Parameters: 1 ids · 2 key · 3 definition
update ${schema}.document_sweep set suspects = ?::text[], suspects_key = ? where definition = ?
