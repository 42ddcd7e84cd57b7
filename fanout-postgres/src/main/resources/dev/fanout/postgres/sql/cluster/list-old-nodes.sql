-- Lists the nodes whose release has no partition sets. MUST follow lock-joining.sql as a separate statement.
-- Parameters: none
-- Reads: node (small) · Locks: nothing · Index: none needed
select n.name from ${schema}.node n where not n.knows_sets order by n.name
