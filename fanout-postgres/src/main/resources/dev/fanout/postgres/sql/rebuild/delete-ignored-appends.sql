-- Deletes the counts of rebuilds that are gone. Leaves a row that a running handler has locked to the next call.
-- Parameters: none
-- Reads: rebuild (small) · Writes: ignored_append (small) · Locks: those rows
delete from ${schema}.ignored_append
 where ctid = any (array(select i.ctid from ${schema}.ignored_append i
                          where not exists (select from ${schema}.rebuild r where r.no = i.rebuild)
                            for update of i skip locked))
