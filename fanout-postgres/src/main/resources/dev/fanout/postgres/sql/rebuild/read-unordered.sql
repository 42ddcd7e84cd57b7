-- Returns a row if a rebuild has not kept the expected append order.
-- Parameters: 1 rebuild
-- Reads: rebuild by primary key; rebuild_place, a row for each partition · Locks: nothing
select r.no from ${schema}.rebuild r where r.no = ? and ${include:is-unordered}
