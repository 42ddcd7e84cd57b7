-- Removes and returns a page of absent documents.
-- Parameters: 1 definition · 2 pass · 3 the least number of passes that found them absent · 4 limit
delete from ${schema}.document_difference
 where ctid = any (array(select f.ctid from ${schema}.document_difference f
                          where f.definition = ? and f.checksum is null and f.pass = ? and f.passes >= ? limit ?))
returning id
