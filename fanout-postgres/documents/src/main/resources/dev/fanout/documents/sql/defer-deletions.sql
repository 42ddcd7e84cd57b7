-- Parameters: 1 job · 2 page · 3 ids
insert into ${schema}.document_page (job, deleting, no, ids) values (?, true, ?, ?::text[])
