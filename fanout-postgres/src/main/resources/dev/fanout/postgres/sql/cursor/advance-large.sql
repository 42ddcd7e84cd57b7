-- Writes one checkpoint with many gates. Fails with a unique violation if one of their versions exists, and the caller then
--   uses advance-one.sql. Without ON CONFLICT, a gate costs half as much to insert.
-- Parameters: those of advance-one.sql
-- Returns, reads, writes and locks what fragment/advance.sql describes.
with ${include:checkpoint-row}, ${include:advance}
