-- Stores the facts of a problem that decide behaviour, so that no node has to search its text for them.
--
-- Nodes of the previous release keep working. They replace a problem's text and leave these columns as they are, so a reader MUST
-- trust details only while they match the text. The details have one of two forms:
--   {"remedy": ...} is the remedy with a placeholder for the child's name.
--   {"entityTypes": [...], "cause": ...} lists the entity types of events_not_routed, with the cause that was stored with them.

alter table ${schema}.problem
    add column child text, -- the name for the placeholder in details
    add column details jsonb;
