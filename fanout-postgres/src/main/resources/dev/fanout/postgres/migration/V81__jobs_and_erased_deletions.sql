-- Marks the deletions that an erasure turns into tombstones.
--
-- Nodes of the previous release keep working. They ignore the new header, and their sinks omit it.

${define:erase_entities}
