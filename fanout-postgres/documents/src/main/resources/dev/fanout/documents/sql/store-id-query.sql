-- Stores what refresh_documents needs to evaluate a condition. The path is resolved, because "$user" differs for its caller.
-- Parameters: 1 query · 2 fingerprint · 3 definition
update ${schema}.document_definition
   set id_query = ?, id_query_fingerprint = ?, id_query_author = current_user,
       id_query_path = array_to_string(array(select quote_ident(s) from unnest(current_schemas(false)) s) || 'pg_temp'::text, ',')
 where name = ?
