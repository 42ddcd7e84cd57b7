-- Returns a string literal.
-- Parameters: 1 the string's bytes in the database's encoding
select pg_catalog.quote_literal(pg_catalog.convert_from(?, pg_catalog.getdatabaseencoding()))
