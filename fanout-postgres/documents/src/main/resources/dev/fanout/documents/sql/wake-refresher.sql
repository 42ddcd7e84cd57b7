-- Parameters: 1 the stream of refreshes
select ${schema}.document_append(?, 'continue', '[]')
