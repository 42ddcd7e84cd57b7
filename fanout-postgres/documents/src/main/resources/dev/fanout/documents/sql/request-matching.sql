-- Requests a refresh of the documents that meet a condition.
-- Parameters: 1 definition · 2 query of all ids · 3 condition
insert into ${schema}.document_job (definition, reason, keys)
values (?, 'request', ${schema}.document_matching_ids(?, current_setting('search_path'), ?))
