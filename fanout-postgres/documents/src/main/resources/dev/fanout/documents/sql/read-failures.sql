-- Parameters: 1 definition · 2 limit
select id, cause from ${schema}.document_failures where definition = ? order by failed_at desc, id limit ?
