-- Records that a new copy of a template is a database of its own: adopt_copy in V8.
-- Parameters: none
-- Reads: incarnation, pg_database · Writes: incarnation, once per copy · Locks: that row
select ${schema}.adopt_copy()
