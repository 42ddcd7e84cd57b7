-- Removes and returns a job's next page.
-- Parameters: 1 job · 2 whether pages of deletions count
delete from ${schema}.document_page
 where (job, deleting, no) = (select job, deleting, no from ${schema}.document_page
                               where job = ? and deleting <= ? order by deleting, no limit 1)
returning no, deleting, ids
