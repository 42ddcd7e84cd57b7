-- Stores the progress of jobs, and marks the deletions that an erasure turns into tombstones.
--
-- Nodes of the previous release keep working. They ignore the new columns and the new header, and their sinks omit it.

alter table ${schema}.queue_held add column progress_done bigint, add column progress_total bigint;

${define:erase_entities}
