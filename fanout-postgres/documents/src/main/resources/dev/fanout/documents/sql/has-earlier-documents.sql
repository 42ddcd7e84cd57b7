-- Returns whether a document has had no event since a child was attached. Any later event carries the whole document.
-- Parameters: 1 definition · 2 whether deleted documents count · 3 the time of the attachment
-- Reads: entity, up to the first such document; event by (entity, version) · Locks: none
select exists (select from ${schema}.entity e
                where e.type = ? and (not e.deleted or ?)
                  and not exists (select from ${schema}.event v
                                   where v.entity_no = e.no and v.version = e.version and v.occurred_at > ?::timestamptz))
