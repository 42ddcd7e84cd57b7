-- Lets PostgreSQL parse a query and record what it reads. The caller rolls this back.
create view ${view} as ${query}
