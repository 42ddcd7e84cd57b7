-- Reads which of the values that restore detection compares are hidden by the server. V10 reports a hidden value as 0. One row.
-- Parameters: none
-- Reads: the control file · Locks: nothing · Index: none needed
select t.timeline = 0 as hides_timeline, t.system = 0 as hides_cluster from ${schema}.timeline() t
