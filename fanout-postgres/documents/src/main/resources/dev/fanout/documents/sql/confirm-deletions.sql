-- Parameters: 1 definition
select ${schema}.confirm_document_deletions(?)
