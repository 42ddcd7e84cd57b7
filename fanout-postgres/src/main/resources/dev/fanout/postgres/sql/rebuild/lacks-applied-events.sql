-- Reads whether the last event that a child applied is gone for any entity.
-- Parameters: 1 attachment
-- Reads: gate, up to all rows of the attachment; event by (entity, version), one probe per entity · Locks: nothing
select exists (select from (select g.entity_no, max(g.version) as version from ${schema}.gate g
                             where g.attachment = ? group by g.entity_no) a
                where not exists (select from ${schema}.event v where v.entity_no = a.entity_no and v.version = a.version offset 0))
