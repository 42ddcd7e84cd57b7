-- Writes one checkpoint: its cursor row and gates, or nothing. Scalar parameters are cheaper than the arrays of advance-many.sql.
-- Parameters: 1 attachment · 2 epoch · 3 resource · 4 node · 5 token · 6 stream · 7 partition · 8 step · 9 position
--   · 10 applied · 11 gated · 12 skipped · 13 filtered · 14 parked · 15 discarded · 16 lost · 17 previous step
--   · 18 previous position · 19 position of the last record, -1 for none · 20 its publication time (microseconds)
--   · 21 its event id · 22 the checkpoint's number in the result · 23, 24 first and last index of its gates to add, from 1
--   · 25, 26 the same for its gates to remove · 27 to 31 as in fragment/advance.sql
-- Returns, reads, writes and locks what fragment/advance.sql describes.
with ${include:checkpoint-row}, ${include:advance on conflict (attachment, entity_no, version) do nothing}
