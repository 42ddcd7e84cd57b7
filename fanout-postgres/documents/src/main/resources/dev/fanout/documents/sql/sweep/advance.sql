-- Parameters: 1 whether the pass has reached the ids of the query · 2 the last id, or null · 3 definition · 4 pass
update ${schema}.document_sweep set in_query = ?, after_id = ?, error = null where definition = ? and pass = ?
