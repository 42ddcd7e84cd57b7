-- Prints ids with this session's settings.
-- Parameters: an array per id column
select ${id} from unnest(${arrays}) d (${names})
