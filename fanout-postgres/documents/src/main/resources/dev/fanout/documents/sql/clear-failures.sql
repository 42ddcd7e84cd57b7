-- Parameters: 1 definition · 2 ids
delete from ${schema}.document_failure
 where definition = ? and id_hash = any (array(select sha256(convert_to(i, 'UTF8')) from unnest(?::text[]) i))
