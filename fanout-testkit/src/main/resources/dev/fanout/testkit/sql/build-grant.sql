-- Returns the statement that lets the current role, if it is a runner, reset the schemas and advance their time.
-- Parameters: 1 the schemas (text[]). Reads nothing.
SELECT format('grant insert, update, delete, truncate on all tables in schema %s to %I',
              string_agg(quote_ident(name), ', '), current_user)
  FROM unnest(?::text[]) name
