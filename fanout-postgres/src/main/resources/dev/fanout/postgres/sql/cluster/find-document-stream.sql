-- Returns the stream of the documents of an entity type, or no row for an ordinary type.
-- Reads: document_definition and stream by name · Locks: nothing
select s.no from ${schema}.document_definition d join ${schema}.stream s on s.name = d.name where d.name = :name
