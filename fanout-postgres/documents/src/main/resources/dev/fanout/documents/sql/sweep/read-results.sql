-- Parameters: 1 definition
select (extract(epoch from sweep_age) * 1000)::bigint, sweep_repairs from ${schema}.document_status where definition = ?
