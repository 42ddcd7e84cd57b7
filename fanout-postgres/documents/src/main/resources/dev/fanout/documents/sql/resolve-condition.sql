-- Replaces a stored condition with its ids if its author has this node's privileges, and otherwise with all documents.
-- Parameters: 1 query of all ids · 2 job
update ${schema}.document_job
   set condition = null, lookup = null,
       keys = case when condition_author is null or pg_has_role(to_regrole(quote_ident(condition_author)), current_user, 'usage')
                   then ${schema}.document_matching_ids(?, current_setting('search_path'), condition) end
 where no = ?
