-- Returns the ids of all documents. The function document_matching_ids appends a condition.
-- Format arguments: 1 the id as text · 2 view or query · 3 id columns
select distinct %s from %s d where (%s) is not null
