-- Parameters: 1 cause · 2 definition
update ${schema}.document_sweep set error = ? where definition = ?
